#include "proxy/http/routes.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "common/strings/text.h"
#include "node/tests/kafka_client.h"
#include "node/tests/running_server.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"

namespace barnabas::apps {

using namespace node;
namespace {

// A proxy in front of a Barnabas broker, asked without sockets.
class ProxyApiTest : public ::testing::Test {
 protected:
  ProxyApiTest()
      : proxy({.clusters = {{.name = "orders",
                             .bootstrap_servers = {{"127.0.0.1", broker.kafka_port()}},
                             .listen = {"127.0.0.1", 0}}}}) {
    const auto started = proxy.start();
    EXPECT_TRUE(started) << started.error();
  }

  std::string get(std::string_view path, std::string_view method = "GET") {
    const http::Router router =
        proxy::make_proxy_api(proxy, [] { return std::vector<std::string>{"as asked"}; });
    const http::Router::Match match = router.match(method, path);
    EXPECT_NE(match.route, nullptr) << path;
    http::Response answer;
    http::Request request;
    request.query = query;
    match.route->handler(std::make_shared<http::Request>(std::move(request)),
                         http::Responder([&](http::Response response) { answer = std::move(response); }));
    EXPECT_EQ(answer.status, 200);
    return answer.body;
  }
  Json json(std::string_view path) { return Json::parse(get(path)); }

  std::vector<std::pair<std::string, std::string>> query;
  const RunningServer broker;
  proxy::Proxy proxy;
};

TEST_F(ProxyApiTest, ShowsClustersWithTheirBrokers) {
  const std::uint16_t port = proxy.clusters()[0]->settings().listen.port;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  Json brokers;
  do brokers = json("/barnabas/v1/proxy/clusters")["data"][0]["brokers"];
  while (brokers.empty() && std::chrono::steady_clock::now() < deadline);
  EXPECT_EQ(
      brokers,
      Json::array(
          {{{"broker_id", 1}, {"upstream", concat("127.0.0.1:", broker.kafka_port())}, {"port", port}}}));
  EXPECT_EQ(json("/barnabas/v1/proxy/clusters")["data"][0]["name"], "orders");
}

TEST_F(ProxyApiTest, ShowsTheLatencyOfEachApi) {
  KafkaClient client(proxy.clusters()[0]->settings().listen.port);
  for (int count = 0; count < 2; ++count)
    client.call<protocol::MetadataResponse>(protocol::MetadataRequest(), 12);
  const Json latency = json("/barnabas/v1/proxy/connections")["data"][0]["latency"];
  EXPECT_EQ(latency["Metadata"]["requests"], 2);
  EXPECT_GT(latency["Metadata"]["max_ms"], 0);
  EXPECT_TRUE(
      get("/metrics")
          .contains(R"(barnabas_proxy_request_seconds_bucket{cluster="orders",api="Metadata",le="+Inf"} 2)"));
}

TEST_F(ProxyApiTest, ReloadsAndReportsTheChanges) {
  EXPECT_EQ(Json::parse(get("/barnabas/v1/proxy/reload", "POST"))["changes"], Json::array({"as asked"}));
}

TEST_F(ProxyApiTest, ReplacesTheFaultRules) {
  query = {{"cluster", "orders"}, {"rule", "Fetch delay=5"}, {"rule", "disconnect rate=0.1"}};
  EXPECT_EQ(Json::parse(get("/barnabas/v1/proxy/faults", "PUT"))["faults"],
            Json::array({"Fetch delay=5", "disconnect rate=0.1"}));
  query = {};
  EXPECT_EQ(json("/barnabas/v1/proxy/clusters")["data"][0]["faults"].size(), 2u);
}

TEST_F(ProxyApiTest, SwitchesTheTrace) {
  query = {{"cluster", "orders"}, {"on", "true"}};
  EXPECT_EQ(Json::parse(get("/barnabas/v1/proxy/trace", "PUT"))["trace"], true);
}

TEST_F(ProxyApiTest, ServesHealthMetricsAndItsOwnDescription) {
  EXPECT_EQ(json("/readyz")["ready"], true);
  EXPECT_EQ(json("/livez")["alive"], true);
  EXPECT_EQ(json("/barnabas/v1/proxy/connections")["data"], Json::array());
  EXPECT_TRUE(get("/metrics").contains("barnabas_proxy_connections{cluster=\"orders\"} 0"));
  const Json paths = json("/openapi.json")["paths"];
  Json links = json("/");
  links.erase("kind");
  for (const Json& link : links) EXPECT_TRUE(paths.contains(link["related"].get<std::string>())) << link;
}

}  // namespace
}  // namespace barnabas::apps
