// The routes with which the proxy shows its clusters. admin_routes_test.cc has further tests of them.
#include "proxy/http/routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <thread>

#include "apps/tests/running_proxy.h"
#include "common/strings/text.h"
#include "node/tests/kafka_client.h"
#include "node/tests/running_server.h"
#include "protocol/messages/consumer_group_heartbeat_request.h"
#include "protocol/messages/consumer_group_heartbeat_response.h"
#include "protocol/messages/offset_commit_request.h"
#include "protocol/messages/offset_commit_response.h"

namespace barnabas::apps {

using namespace node;
namespace {

using testing::EndsWith;

std::string without_port(std::string body, std::uint16_t port) {
  const std::string address = concat("127.0.0.1:", port);
  for (auto at = body.find(address); at != std::string::npos; at = body.find(address, at))
    body.replace(at, address.size(), "HOST");
  return body;
}

// A broker with a topic, a group that has a member, and one that has only committed offsets.
class ProxyResources : public testing::Test {
 protected:
  ProxyResources() : proxy(broker), client(broker.kafka_port()) {
    const Json topic{{"topic_name", "orders"},
                     {"partitions_count", 2},
                     {"configs", {{{"name", "retention.ms"}, {"value", "60000"}}}}};
    EXPECT_EQ(broker.ask("POST", broker.in_cluster("/topics"), topic.dump()).status, 201u);
    for (int count = 0; count < 3; ++count) {
      const std::string records = broker.in_cluster("/topics/orders/records");
      EXPECT_EQ(broker.ask("POST", records, R"({"partition_id": 1})").status, 200u);
    }
    for (int attempt = 0; attempt < 500 && broker.get("/readyz?group=g").status != 200; ++attempt)
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    join("readers");
    commit("job");
  }

  void join(const std::string& group) {
    protocol::ConsumerGroupHeartbeatRequest request;
    request.group_id = group;
    request.member_id = "m";
    request.rebalance_timeout_ms = 60'000;
    request.subscribed_topic_names = std::vector<std::string>{"orders"};
    request.topic_partitions.emplace();
    EXPECT_EQ(client.call<protocol::ConsumerGroupHeartbeatResponse>(request, 1).error_code, 0);
  }
  void commit(const std::string& group) {
    protocol::OffsetCommitRequest request;
    request.group_id = group;
    auto& topic = request.topics.emplace_back();
    topic.name = "orders";
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = 1;
    partition.committed_offset = 1;
    const auto response = client.call<protocol::OffsetCommitResponse>(request, 9);
    EXPECT_EQ(response.topics.at(0).partitions.at(0).error_code, 0);
  }
  void compare(const std::string& target) const {
    const HttpReply own = broker.get(target), through = proxy.get(target);
    EXPECT_EQ(through.status, own.status) << target;
    EXPECT_EQ(without_port(through.body, proxy.http_port()), without_port(own.body, broker.http_port()))
        << target;
  }

  const RunningServer broker;
  const RunningProxy proxy;
  KafkaClient client;
};

TEST_F(ProxyResources, AreTheSameAsThoseOfTheBroker) {
  compare("/v3/clusters");
  for (const char* path : {"",
                           "/topics",
                           "/topics/orders",
                           "/topics/none",
                           "/topics/a%2Fb",
                           "/topics/orders/partitions",
                           "/topics/orders/partitions/1",
                           "/topics/orders/partitions/7",
                           "/topics/orders/partitions/1/offset",
                           "/topics/orders/partitions/0/replicas",
                           "/topics/orders/partitions/0/replicas/1",
                           "/topics/orders/partitions/-/reassignment",
                           "/topics/-/partitions/-/reassignment",
                           "/brokers/1/partition-replicas",
                           "/brokers/7",
                           "/topics/orders/configs",
                           "/topics/orders/configs/retention.ms",
                           "/topics/orders/configs/none",
                           "/topics/a%2Fb/configs",
                           "/topics/-/configs",
                           "/brokers/1/configs",
                           "/brokers/-/configs",
                           "/brokers/7/configs",
                           "/broker-configs",
                           "/consumer-groups",
                           "/consumer-groups/readers",
                           "/consumer-groups/readers/consumers",
                           "/consumer-groups/readers/consumers/m",
                           "/consumer-groups/readers/consumers/m/assignments",
                           "/consumer-groups/readers/lags",
                           "/consumer-groups/job",
                           "/consumer-groups/job/lags",
                           "/consumer-groups/job/lag-summary",
                           "/consumer-groups/nobody",
                           "/share-groups",
                           "/share-groups/job",
                           "/streams-groups",
                           "/streams-groups/job"})
    compare(broker.in_cluster(path));
  compare("/v3/clusters/none/topics");
  compare("/barnabas/v1/topics/orders/records");
  compare("/barnabas/v1/topics/orders/records?tail=2&key=base64");
}

TEST_F(ProxyResources, BrokersHaveTheAddressesThatClientsUse) {
  const Json of_proxy = proxy.get(broker.in_cluster("/brokers/1")).json();
  EXPECT_EQ(of_proxy["host"], "127.0.0.1");
  EXPECT_EQ(of_proxy["port"], proxy.kafka_port());
}

TEST(ProxiedClusters, AreSelectedByIdOrName) {
  const RunningServer first, second;
  const RunningProxy proxy({RunningProxy::cluster_of("orders", first),
                            RunningProxy::cluster_of("copy", first),
                            RunningProxy::cluster_of("tests", second)});
  const Json list = proxy.get("/v3/clusters").json()["data"];
  ASSERT_EQ(list.size(), 3u) << list;
  EXPECT_EQ(list[0]["cluster_id"], first.server().cluster_id());
  EXPECT_EQ(list[1]["cluster_id"], first.server().cluster_id());
  EXPECT_THAT(list[0]["metadata"]["self"].get<std::string>(), EndsWith(first.in_cluster("")));
  EXPECT_THAT(list[1]["metadata"]["self"].get<std::string>(), EndsWith("/v3/clusters/copy"));
  EXPECT_EQ(list[2]["cluster_id"], second.server().cluster_id());

  EXPECT_EQ(proxy.ask("POST", "/v3/clusters/tests/topics", R"({"topic_name": "t"})").status, 201u);
  EXPECT_EQ(second.get(second.in_cluster("/topics/t")).status, 200u);
  EXPECT_EQ(proxy.get(second.in_cluster("/topics/t")).status, 200u);
  EXPECT_EQ(proxy.get("/v3/clusters/copy/topics/t").status, 404u);
  EXPECT_EQ(proxy.get("/v3/clusters/none").status, 404u);
  EXPECT_EQ(proxy.get("/barnabas/v1/topics/t/records").status, 404u);
  EXPECT_EQ(proxy.get("/barnabas/v1/topics/t/records?cluster=tests").status, 200u);
}

TEST(ProxiedClusters, AnswerWithAnErrorIfTheyCannotBeAsked) {
  // Bound without listening: refuses connections.
  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor closed(context);
  closed.open(boost::asio::ip::tcp::v4());
  closed.bind({boost::asio::ip::address_v4::loopback(), 0});
  const client::Address nobody{"127.0.0.1", closed.local_endpoint().port()};
  const RunningProxy proxy({{.name = "dead", .bootstrap_servers = {nobody}, .listen = {"127.0.0.1", 0}},
                            {.name = "behind-proxy",
                             .bootstrap_servers = {nobody},
                             .listen = {"127.0.0.1", 0},
                             .sends_proxy_header = proxy::ProxyHeaderVersion::kBinary}});
  const auto began = std::chrono::steady_clock::now();
  EXPECT_EQ(proxy.get("/v3/clusters/dead/topics").json()["error_code"], 50003);
  EXPECT_EQ(proxy.get("/v3/clusters").status, 503u);
  EXPECT_EQ(proxy.get("/v3/clusters/unknown").status, 503u) << "could be the cluster that does not respond";
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::seconds(15));
  EXPECT_EQ(proxy.get("/v3/clusters/behind-proxy/topics").status, 503u);
}

}  // namespace
}  // namespace barnabas::apps
