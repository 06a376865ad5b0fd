// Active share and streams groups in the HTTP endpoints of broker and proxy.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include <chrono>
#include <functional>
#include <thread>

#include "apps/tests/running_proxy.h"
#include "common/strings/text.h"
#include "node/tests/kafka_client.h"
#include "node/tests/running_server.h"
#include "protocol/messages/alter_share_group_offsets_request.h"
#include "protocol/messages/alter_share_group_offsets_response.h"
#include "protocol/messages/share_group_heartbeat_request.h"
#include "protocol/messages/share_group_heartbeat_response.h"
#include "protocol/messages/streams_group_heartbeat_request.h"
#include "protocol/messages/streams_group_heartbeat_response.h"

namespace barnabas::apps {

using namespace node;
namespace {

using protocol::ShareGroupHeartbeatRequest;
using protocol::ShareGroupHeartbeatResponse;
using protocol::StreamsGroupHeartbeatRequest;
using protocol::StreamsGroupHeartbeatResponse;

class GroupResources : public testing::TestWithParam<Through> {
 protected:
  GroupResources()
      : running_(broker::ConfigTexts{{"share.coordinator.state.topic.replication.factor", "1"},
                                     {"share.coordinator.state.topic.min.isr", "1"},
                                     {"share.coordinator.state.topic.num.partitions", "2"},
                                     {"group.share.assignment.interval.ms", "0"},
                                     {"group.streams.assignment.interval.ms", "0"},
                                     {"group.streams.initial.rebalance.delay.ms", "0"}}),
        client_(running_.kafka_port()) {
    if (GetParam() == Through::kProxy) proxy_ = std::make_unique<RunningProxy>(running_);
    const Json topic{{"topic_name", "orders"}, {"partitions_count", 2}};
    EXPECT_EQ(running_.ask("POST", running_.in_cluster("/topics"), topic.dump()).status, 201u);
    EXPECT_TRUE(comes([this] { return running_.get("/readyz?group=g").status == 200; }));
  }

  HttpReply ask(std::string_view method, std::string_view target) const {
    return proxy_ ? proxy_->ask(method, target) : running_.ask(method, target);
  }
  Json get(std::string_view path) const { return ask("GET", running_.in_cluster(path)).json(); }
  static bool comes(const std::function<bool()>& condition) {
    for (int attempt = 0; attempt < 500; ++attempt) {
      if (condition()) return true;
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return false;
  }
  // Sends a heartbeat of the only member and takes the epoch from the response.
  void beat_in_share_group() {
    ShareGroupHeartbeatRequest request;
    request.group_id = "g";
    request.member_id = "m";
    request.member_epoch = epoch_;
    if (epoch_ == 0) request.subscribed_topic_names = std::vector<std::string>{"orders"};
    const auto answer = client_.call<ShareGroupHeartbeatResponse>(request, 1);
    if (answer.error_code == 0) epoch_ = answer.member_epoch;
  }
  void beat_in_streams_group() {
    StreamsGroupHeartbeatRequest request;
    request.group_id = "g";
    request.member_id = "m";
    request.member_epoch = epoch_;
    if (epoch_ == 0) {
      request.rebalance_timeout_ms = 60'000;
      request.process_id = "p";
      request.active_tasks.emplace();
      request.standby_tasks.emplace();
      request.warmup_tasks.emplace();
      auto& part =
          request.topology.emplace(StreamsGroupHeartbeatRequest::Topology()).subtopologies.emplace_back();
      part.subtopology_id = "0";
      part.source_topics = {"orders"};
    }
    const auto answer = client_.call<StreamsGroupHeartbeatResponse>(request, 0);
    if (answer.error_code == 0) epoch_ = answer.member_epoch;
  }

  RunningServer running_;
  KafkaClient client_;
  std::unique_ptr<RunningProxy> proxy_;  // null if the test asks the broker itself
  std::int32_t epoch_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Broker, GroupResources, testing::Values(Through::kBroker));
INSTANTIATE_TEST_SUITE_P(Proxy, GroupResources, testing::Values(Through::kProxy));

TEST_P(GroupResources, ShowShareGroupUntilItIsDeleted) {
  EXPECT_TRUE(comes([this] {
    beat_in_share_group();
    return get("/share-groups/g").value("partition_count", 0) == 2 &&
           get("/share-groups/g/consumers/m/assignments")["data"].size() == 2;
  }));
  const Json group = get("/share-groups/g");
  EXPECT_EQ(group["state"], "STABLE");
  EXPECT_EQ(group["consumer_count"], 1);
  EXPECT_EQ(get("/share-groups")["data"], Json::array({group}));
  EXPECT_EQ(get("/share-groups/g/consumers")["data"][0]["client_id"], "test");
  EXPECT_EQ(get("/consumer-groups")["data"], Json::array());
  EXPECT_EQ(get("/streams-groups/g")["error_code"], 404);
  const std::string ours = "/barnabas/v1" + running_.in_cluster("/share-groups/g/offsets").substr(3);
  EXPECT_EQ(ask("GET", ours).json()["data"].size(), 2u);

  const std::string path = running_.in_cluster("/share-groups/g");
  EXPECT_EQ(ask("DELETE", path).json()["error_code"], 40002);
  epoch_ = -1;
  beat_in_share_group();
  EXPECT_EQ(ask("DELETE", path).status, 204u);
  EXPECT_EQ(ask("GET", path).status, 404u);
}

TEST_P(GroupResources, IncludeShareGroupLagInMetrics) {
  EXPECT_TRUE(comes([this] {
    beat_in_share_group();
    return get("/share-groups/g").value("partition_count", 0) == 2;
  }));
  epoch_ = -1;
  beat_in_share_group();  // leaves the group: offsets can be set only while it is empty
  for (int count = 0; count < 3; ++count) {
    const std::string records = running_.in_cluster("/topics/orders/records");
    ASSERT_EQ(running_.ask("POST", records, R"({"partition_id": 1})").status, 200u);
  }
  protocol::AlterShareGroupOffsetsRequest request;
  request.group_id = "g";
  auto& topic = request.topics.emplace_back();
  topic.topic_name = "orders";
  topic.partitions.emplace_back().partition_index = 1;
  topic.partitions.back().start_offset = 1;
  ASSERT_EQ(client_.call<protocol::AlterShareGroupOffsetsResponse>(request, 0).error_code, 0);
  const std::string metrics = running_.get("/metrics").body;
  const std::string labels = R"({consumergroup="g",partition="1",topic="orders"})";
  EXPECT_NE(metrics.find(concat("\nkafka_consumergroup_current_offset", labels, " 1\n")), std::string::npos);
  EXPECT_NE(metrics.find(concat("\nkafka_consumergroup_lag", labels, " 2\n")), std::string::npos);
}

TEST_P(GroupResources, ShowTasksOfStreamsGroup) {
  EXPECT_TRUE(comes([this] {
    beat_in_streams_group();
    return get("/streams-groups/g/members/m/assignments/active")["data"].size() == 1;
  }));
  const Json group = get("/streams-groups/g");
  EXPECT_EQ(get("/streams-groups")["data"], Json::array({group}));
  EXPECT_EQ(group["state"], "STABLE");
  EXPECT_EQ(group["member_count"], 1);
  EXPECT_EQ(group["subtopology_count"], 1);
  EXPECT_EQ(get("/streams-groups/g/subtopologies/0")["source_topics"], Json::array({"orders"}));
  EXPECT_EQ(get("/streams-groups/g/members/m")["process_id"], "p");
  const Json tasks = get("/streams-groups/g/members/m/assignments/active/subtopologies/0");
  EXPECT_EQ(tasks["partition_ids"], Json::array({0, 1}));
  EXPECT_EQ(get("/streams-groups/g/members/m/target-assignments/active/subtopologies/0")["partition_ids"],
            tasks["partition_ids"]);
  EXPECT_EQ(get("/consumer-groups")["data"], Json::array());
  EXPECT_EQ(get("/share-groups/g")["error_code"], 404);
}

}  // namespace
}  // namespace barnabas::apps
