#include "node/tests/api_test.h"

#include "protocol/messages/consumer_group_heartbeat_request.h"
#include "protocol/messages/consumer_group_heartbeat_response.h"
#include "protocol/messages/share_group_heartbeat_request.h"
#include "protocol/messages/share_group_heartbeat_response.h"
#include "protocol/messages/streams_group_heartbeat_request.h"
#include "protocol/messages/streams_group_heartbeat_response.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services {
namespace {

broker::ConfigTexts api_settings(broker::ConfigTexts more) {
  more.insert({{"barnabas.cluster.id", "cluster-1"},
               {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
               {"super.users", "User:ANONYMOUS"},
               {"share.coordinator.state.topic.replication.factor", "1"},
               {"share.coordinator.state.topic.min.isr", "1"},
               {"share.coordinator.state.topic.num.partitions", "1"},
               {"group.consumer.assignment.interval.ms", "0"},
               {"group.share.assignment.interval.ms", "0"},
               {"group.streams.assignment.interval.ms", "0"},
               {"group.streams.initial.rebalance.delay.ms", "0"}});
  return more;
}

// Sends heartbeats, the first of which is `join`, until `has_work` holds. Returns the member's epoch.
template <class Response, class Heartbeat>
std::int32_t join_group(const ApiTest& test, std::string group, Heartbeat join, std::int16_t version,
                        const std::function<bool()>& has_work) {
  node::KafkaClient client(test.running.kafka_port());
  std::int32_t epoch = 0;
  for (client::Requester retries = test.requester(); !has_work() && retries.pause();) {
    Heartbeat request = epoch == 0 ? join : Heartbeat();
    request.group_id = group;
    request.member_id = "m";
    request.member_epoch = epoch;
    if (const auto response = client.call<Response>(request, version); response.error_code == 0)
      epoch = response.member_epoch;
  }
  EXPECT_TRUE(has_work()) << group;
  return epoch;
}

}  // namespace

ApiTest::ApiTest(broker::ConfigTexts more) : running(api_settings(std::move(more))) {
  authorization = concat("Authorization: Bearer ", running.server().http().token());
  for (const char* name : {"orders", "payments"}) make_topic(name, 2);
}

std::string ApiTest::path_of(std::string_view pattern) {
  const std::map<std::string_view, std::string_view> values = {
      {"{cluster_id}", "cluster-1"},
      {"{topic_name}", "orders"},
      {"{consumer_group_id}", "group%2F1"},
      {"{group_id}", pattern.contains("share-groups") ? "shared" : "words"},
      {"{consumer_id}", "m"},
      {"{member_id}", "m"},
      {"{assignments_type}", "active"},
      {"{subtopology_id}", "0"}};
  std::string path;
  for (const std::string_view segment : split_path(pattern))
    path += concat("/", values.contains(segment)   ? values.at(segment)
                        : segment.starts_with('{') ? "1"
                                                   : segment);
  return path;
}

client::Requester ApiTest::requester() const {
  return {*running.server().node().own_client(), std::chrono::seconds(20)};
}

void ApiTest::make_topic(const std::string& name, std::int32_t partitions) {
  client::Requester own = requester();
  EXPECT_TRUE(cluster::create_topic(own, {name, partitions})) << name;
}

void ApiTest::write(std::string_view topic, std::string_view record) {
  const Reply reply = ask("POST", in_cluster(concat("/topics/", topic, "/records")), record);
  EXPECT_EQ(reply.status, 200) << reply.body;
}

void ApiTest::write_text(std::string_view topic, std::int32_t partition, std::string_view value) {
  write(topic, Json{{"partition_id", partition}, {"value", {{"type", "STRING"}, {"data", value}}}}.dump());
}

void ApiTest::make_groups() {
  for (client::Requester retries = requester();
       get("/readyz?group=group/1&group=shared&group=words").status != 200;)
    ASSERT_TRUE(retries.pause());
  const auto lists = [this](std::string path) {
    return [this, path] { return !get(in_cluster(path)).json()["data"].empty(); };
  };
  const auto commit = [this](const std::string& group, std::int32_t epoch) {
    EXPECT_TRUE(requester().call(
        client::commit_offsets({group}, {{{"orders", 0}, {1}}, {{"orders", 1}, {9}}}, {"m", epoch})));
  };
  protocol::ConsumerGroupHeartbeatRequest consumer;
  consumer.instance_id = "static-1";
  consumer.rebalance_timeout_ms = 60'000;
  consumer.subscribed_topic_names = std::vector<std::string>{"orders"};
  consumer.topic_partitions.emplace();
  commit("group/1",
         join_group<protocol::ConsumerGroupHeartbeatResponse>(
             *this, "group/1", consumer, 1, lists("/consumer-groups/group%2F1/consumers/m/assignments")));

  protocol::ShareGroupHeartbeatRequest share;
  share.subscribed_topic_names = consumer.subscribed_topic_names;
  join_group<protocol::ShareGroupHeartbeatResponse>(*this, "shared", share, 1,
                                                    lists("/share-groups/shared/consumers/m/assignments"));

  protocol::StreamsGroupHeartbeatRequest streams;
  streams.rebalance_timeout_ms = 60'000;
  streams.process_id = "process-1";
  streams.active_tasks.emplace();
  streams.standby_tasks.emplace();
  streams.warmup_tasks.emplace();
  auto& part = streams.topology.emplace(protocol::StreamsGroupHeartbeatRequest::Topology())
                   .subtopologies.emplace_back();
  part.subtopology_id = "0";
  part.source_topics = {"orders"};
  commit("words",
         join_group<protocol::StreamsGroupHeartbeatResponse>(
             *this, "words", streams, 0, lists("/streams-groups/words/members/m/assignments/active")));
}

}  // namespace barnabas::services
