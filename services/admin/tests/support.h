// Starts a server with the fake backend.
#pragma once

#include <gtest/gtest.h>

#include "services/admin/api.h"
#include "services/admin/server.h"
#include "services/admin/tests/client.h"
#include "services/admin/tests/fake_backend.h"

namespace barnabas::admin {

struct ApiTest : testing::Test {
  explicit ApiTest(ServerOptions options = {}) : router(make_api(backend)) {
    options.listeners = {"http://127.0.0.1:0"};
    if (options.token.empty()) options.token = "test-token";
    authorization = concat("Authorization: Bearer ", options.token);
    auto started = Server::start(std::move(options), router);
    EXPECT_TRUE(started.has_value()) << (started ? "" : started.error());
    server = std::move(*started);
  }
  ~ApiTest() override { server->stop(); }

  std::uint16_t port() const { return server->ports().front(); }
  Reply get(std::string_view path) { return ask("GET", path); }
  Reply ask(std::string_view method, std::string_view path, std::string_view body = {},
            std::vector<std::string> headers = {}) {
    if (!authorization.empty()) headers.push_back(authorization);
    return HttpClient(port()).ask(method, path, body, headers);
  }
  std::string url(std::string_view path) const { return concat("http://localhost:", port(), path); }
  void expect_error(const Reply& reply, int status, int code, std::string_view message) {
    EXPECT_EQ(reply.status, status) << reply.body;
    EXPECT_EQ(reply.json(), (Json{{"error_code", code}, {"message", message}}));
    EXPECT_EQ(reply.headers.at("content-type"), "application/json");
  }

  FakeBackend backend;
  Router router;
  std::unique_ptr<Server> server;
  std::string authorization;  // a header for every request; empty: none
};

}  // namespace barnabas::admin
