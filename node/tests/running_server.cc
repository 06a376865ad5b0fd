#include "node/tests/running_server.h"

#include <gtest/gtest.h>

#include <unistd.h>
#include <nlohmann/json.hpp>

#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>

#include "common/strings/text.h"
#include "node/server_config.h"

namespace barnabas::node {
namespace {

namespace asio = boost::asio;
namespace beast_http = boost::beast::http;

constexpr std::string_view kHttp = "http://127.0.0.1:";
constexpr std::string_view kKafka = "PLAINTEXT://127.0.0.1:";

}  // namespace

Json HttpReply::json() const {
  return Json::parse(body, nullptr, false);
}

HttpReply ask_http(std::uint16_t port, std::string_view token, std::string_view method,
                   std::string_view target, std::string_view body) {
  return ask_http_as(port, concat("Bearer ", token), method, target, body);
}

HttpReply ask_http_as(std::uint16_t port, std::string_view authorization, std::string_view method,
                      std::string_view target, std::string_view body) {
  asio::io_context context;
  boost::beast::tcp_stream stream(context);
  stream.connect({asio::ip::address_v4::loopback(), port});
  beast_http::request<beast_http::string_body> request;
  request.method_string({method.data(), method.size()});
  request.target({target.data(), target.size()});
  request.set(beast_http::field::host, concat("127.0.0.1:", port));
  request.keep_alive(false);
  if (!authorization.empty())
    request.set(beast_http::field::authorization, {authorization.data(), authorization.size()});
  if (!body.empty()) request.set(beast_http::field::content_type, "application/json");
  request.body() = body;
  request.prepare_payload();
  beast_http::write(stream, request);
  boost::beast::flat_buffer buffer;
  beast_http::response<beast_http::string_body> response;
  beast_http::read(stream, buffer, response);
  const auto scheme = response[beast_http::field::www_authenticate];
  std::string authenticate(scheme.data(), scheme.size());
  return {response.result_int(), std::move(response.body()), std::move(authenticate)};
}

std::filesystem::path fresh_directory() {
  std::string path = testing::TempDir() + "barnabas-apps-XXXXXX";
  EXPECT_NE(::mkdtemp(path.data()), nullptr);
  return path;
}

RunningServer::RunningServer(broker::ConfigTexts more, Machine machine) : directory_(fresh_directory()) {
  broker::ConfigTexts texts = embedded_defaults();
  texts["log.dirs"] = directory_.string();
  texts["listeners"] = "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0";
  texts["admin.listeners"] = "http://127.0.0.1:0";
  texts["num.network.threads"] = "1";
  texts["offsets.topic.num.partitions"] = "2";
  texts["offsets.topic.replication.factor"] = "1";
  for (auto& [key, value] : more) texts[key] = value;
  server_ = std::make_unique<Server>(std::move(texts), std::move(machine));
  const auto started = server_->start();
  EXPECT_TRUE(started) << (started ? "" : started.error());
  for (const std::string& address : server_->addresses()) {
    const auto port_behind = [&](std::string_view start, std::uint16_t& port) {
      if (address.starts_with(start)) {
        port = parse_number<std::uint16_t>(address.substr(start.size())).value_or(0);
      }
    };
    port_behind(kHttp, http_port_);
    port_behind(kKafka, kafka_port_);
  }
}

RunningServer::~RunningServer() {
  server_.reset();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

std::string RunningServer::in_cluster(std::string_view path) const {
  return concat("/v3/clusters/", server_->cluster_id(), path);
}

HttpReply RunningServer::ask(std::string_view method, std::string_view target, std::string_view body) const {
  return ask_http(http_port_, server_->http().token(), method, target, body);
}

}  // namespace barnabas::node
