// Sends requests to a server of a test.
#pragma once

#include <gtest/gtest.h>

#include "common/strings/text.h"
#include "network/http/tests/http_client.h"

namespace barnabas::http {

struct ServedTest : testing::Test {
  virtual std::uint16_t port() const = 0;

  ServerReply get(std::string_view path) { return ask("GET", path); }
  ServerReply ask(std::string_view method, std::string_view path, std::string_view body = {},
                  std::vector<std::string> headers = {}) {
    if (!authorization.empty()) headers.push_back(authorization);
    return HttpClient(port()).ask(method, path, body, headers);
  }
  std::string url(std::string_view path) const { return concat("http://localhost:", port(), path); }
  void expect_error(const ServerReply& reply, int status, int code, std::string_view message) {
    EXPECT_EQ(reply.status, status) << reply.body;
    EXPECT_EQ(reply.json(), (json::Value{{"error_code", code}, {"message", message}}));
    EXPECT_EQ(reply.headers.at("content-type"), "application/json");
  }

  std::string authorization;  // a header for every request; empty: none
};

}  // namespace barnabas::http
