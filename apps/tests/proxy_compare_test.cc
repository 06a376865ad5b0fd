#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include <chrono>
#include <fstream>
#include <map>
#include <sstream>
#include <thread>

#include "apps/proxy_settings.h"
#include "common/strings/text.h"
#include "node/tests/kafka_client.h"
#include "node/tests/running_server.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/join_group_request.h"
#include "protocol/messages/join_group_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"
#include "protocol/messages/offset_commit_request.h"
#include "protocol/messages/offset_commit_response.h"
#include "protocol/messages/offset_fetch_request.h"
#include "protocol/messages/offset_fetch_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"
#include "protocol/messages/sync_group_request.h"
#include "protocol/messages/sync_group_response.h"
#include "proxy/http/routes.h"
#include "proxy/proxy.h"
#include "records/batch_builder.h"

namespace barnabas::apps {

using namespace node;
namespace {

using proxy::compare::Difference;

constexpr std::int16_t kMemberIdRequired = 79;

struct Member {
  std::string id;
  std::int32_t generation = -1;
};

// Waits until the broker has created and loaded the coordinator's topic.
void find_coordinator(KafkaClient& client, const std::string& group) {
  protocol::FindCoordinatorRequest request;
  request.coordinator_keys = {group};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (client.call<protocol::FindCoordinatorResponse>(request, 4).coordinators.at(0).error_code != 0 &&
         std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
}

Member join(KafkaClient& client, const std::string& group) {
  protocol::JoinGroupRequest request;
  request.group_id = group;
  request.session_timeout_ms = 30'000;
  request.rebalance_timeout_ms = 30'000;
  request.protocol_type = "consumer";
  request.protocols.emplace_back().name = "range";
  for (int attempt = 0; attempt < 1000; ++attempt) {
    const auto response = client.call<protocol::JoinGroupResponse>(request, 9);
    if (response.error_code == 0) return {response.member_id, response.generation_id};
    if (response.error_code == kMemberIdRequired) {
      request.member_id = response.member_id;
    } else {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));  // the coordinator is loading
    }
  }
  ADD_FAILURE() << "cannot join " << group;
  return {};
}

void create_topic(std::uint16_t port, const std::string& name, std::int32_t partitions,
                  const std::string& retention_ms = "604800000") {
  protocol::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = partitions;
  topic.replication_factor = 1;
  auto& config = topic.configs.emplace_back();
  config.name = "retention.ms";
  config.value = retention_ms;
  EXPECT_EQ(KafkaClient(port).call<protocol::CreateTopicsResponse>(request, 7).topics.at(0).error_code, 0);
}

// Reads the command that the manual shows, with these ports.
proxy::ProxySettings settings_of_manual(std::uint16_t first, std::uint16_t second) {
  std::stringstream manual;
  manual << std::ifstream("docs/proxy.md").rdbuf();
  std::string text = manual.str();
  text.erase(0, text.find("    barnabas proxy", text.find("## Compare two clusters")));
  text.resize(text.find("\n\n"));
  const std::map<std::string, std::string> replaced{{"kafka:9092", concat("127.0.0.1:", first)},
                                                    {"kafka-new:9092", concat("127.0.0.1:", second)},
                                                    {"localhost:19092", "127.0.0.1:0"}};
  std::vector<std::string> words;
  std::istringstream parts(text);
  for (std::string word; parts >> word;) {
    if (word == "barnabas" || word == "proxy" || word == "\\") continue;
    const auto other = replaced.find(word);
    words.push_back(other == replaced.end() ? word : other->second);
  }
  const auto command = read_proxy_command(words, [](const std::string&) { return std::nullopt; });
  EXPECT_TRUE(command) << command.error();
  return command ? command->settings : proxy::ProxySettings();
}

// A proxy in front of one broker, whose requests also go to another one.
class ProxyCompareTest : public ::testing::Test {
 protected:
  ProxyCompareTest() {
    // Creates the coordinators' topics, and lets the clusters give out different producer ids and
    // generations.
    for (const RunningServer* server : {&first, &second}) {
      KafkaClient client(server->kafka_port());
      find_coordinator(client, "earlier");
      join(client, "earlier");
    }
    KafkaClient(second.kafka_port())
        .call<protocol::InitProducerIdResponse>(protocol::InitProducerIdRequest(), 4);
    proxy.emplace(settings_of_manual(first.kafka_port(), second.kafka_port()));
    const auto started = proxy->start();
    EXPECT_TRUE(started) << started.error();
  }

  std::uint16_t port() const { return proxy->clusters()[0]->settings().listen.port; }
  const proxy::compare::Comparison& comparison() const { return *proxy->clusters()[0]->comparison(); }

  // Waits until all responses are compared. Returns what differed.
  std::vector<Difference> differences(std::int64_t requests) const {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    const auto& counters = comparison().counters();
    while (counters.compared.value() + counters.skipped.value() < requests &&
           std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    EXPECT_EQ(counters.compared.value(), requests);
    EXPECT_EQ(counters.skipped.value(), 0);
    std::vector<Difference> found;
    for (const auto& seen : comparison().log().latest()) found.push_back(seen.difference);
    return found;
  }

  const RunningServer first;
  const RunningServer second;
  std::optional<proxy::Proxy> proxy;
};

std::string text_of(const std::vector<Difference>& differences) {
  std::string text;
  for (const Difference& each : differences)
    text += concat(each.path, ": ", proxy::compare::to_text(each.first), " | ",
                   proxy::compare::to_text(each.second), "\n");
  return text;
}

TEST_F(ProxyCompareTest, AnIdempotentProducerAndAGroupWorkOnBothClusters) {
  create_topic(port(), "orders", 1);
  KafkaClient client(port());
  protocol::MetadataRequest metadata;
  metadata.topics.emplace().emplace_back().name = "orders";
  const Uuid topic_id = client.call<protocol::MetadataResponse>(metadata, 13).topics.at(0).topic_id;
  const auto producer = client.call<protocol::InitProducerIdResponse>(protocol::InitProducerIdRequest(), 4);
  for (std::int32_t sequence = 0; sequence < 3; ++sequence) {
    records::BatchOptions options;
    options.producer_id = producer.producer_id;
    options.producer_epoch = producer.producer_epoch;
    options.base_sequence = sequence;
    records::BatchBuilder batch(options);
    batch.add(1'700'000'000'000, as_bytes("key"), as_bytes("value"));
    protocol::ProduceRequest produce;
    produce.acks = -1;
    produce.timeout_ms = 10'000;
    auto& topic = produce.topic_data.emplace_back();
    topic.topic_id = topic_id;
    topic.partition_data.emplace_back().records = Payload::own(batch.build());
    const auto response = client.call<protocol::ProduceResponse>(produce, 13);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
  }
  protocol::FetchRequest fetch;
  fetch.max_wait_ms = 100;
  fetch.session_epoch = 0;
  auto& wanted = fetch.topics.emplace_back();
  wanted.topic_id = topic_id;
  wanted.partitions.emplace_back().partition_max_bytes = 1 << 20;
  const auto fetched = client.call<protocol::FetchResponse>(fetch, 17);
  EXPECT_GT(fetched.responses.at(0).partitions.at(0).records->size(), 0u);
  fetch.session_id = fetched.session_id;
  fetch.session_epoch = 1;
  fetch.topics.clear();
  EXPECT_EQ(client.call<protocol::FetchResponse>(fetch, 17).error_code, 0);

  const Member member = join(client, "billing");  // two requests
  protocol::SyncGroupRequest sync;
  sync.group_id = "billing";
  sync.generation_id = member.generation;
  sync.member_id = member.id;
  sync.protocol_type = "consumer";
  sync.protocol_name = "range";
  sync.assignments.emplace_back().member_id = member.id;
  sync.assignments[0].assignment = {1, 2, 3};
  EXPECT_EQ(client.call<protocol::SyncGroupResponse>(sync, 5).assignment, (Buffer{1, 2, 3}));
  protocol::OffsetCommitRequest commit;
  commit.group_id = "billing";
  commit.generation_id_or_member_epoch = member.generation;
  commit.member_id = member.id;
  auto& committed = commit.topics.emplace_back();
  committed.topic_id = topic_id;
  committed.partitions.emplace_back().committed_offset = 3;
  EXPECT_EQ(client.call<protocol::OffsetCommitResponse>(commit, 10).topics.at(0).partitions.at(0).error_code,
            0);
  protocol::HeartbeatRequest heartbeat;
  heartbeat.group_id = "billing";
  heartbeat.generation_id = member.generation;
  heartbeat.member_id = member.id;
  EXPECT_EQ(client.call<protocol::HeartbeatResponse>(heartbeat, 4).error_code, 0);

  const std::vector<Difference> found = differences(13);
  EXPECT_TRUE(found.empty()) << text_of(found);

  protocol::ListOffsetsRequest latest;
  latest.topics.emplace_back().name = "orders";
  latest.topics[0].partitions.emplace_back().timestamp = -1;
  KafkaClient direct(second.kafka_port());
  EXPECT_EQ(direct.call<protocol::ListOffsetsResponse>(latest, 7).topics.at(0).partitions.at(0).offset, 3);
  protocol::OffsetFetchRequest offsets;
  offsets.groups.emplace_back().group_id = "billing";
  offsets.groups[0].topics.reset();
  const auto stored = direct.call<protocol::OffsetFetchResponse>(offsets, 8);
  EXPECT_EQ(stored.groups.at(0).topics.at(0).partitions.at(0).committed_offset, 3);
}

TEST_F(ProxyCompareTest, ReportsExactlyWhatDiffers) {
  create_topic(first.kafka_port(), "uneven", 2);
  create_topic(second.kafka_port(), "uneven", 3);
  create_topic(first.kafka_port(), "short", 1, "1000");
  create_topic(second.kafka_port(), "short", 1, "2000");
  KafkaClient client(port());
  protocol::MetadataRequest metadata;
  for (const char* name : {"uneven", "short"}) {
    if (!metadata.topics) metadata.topics.emplace();
    metadata.topics->emplace_back().name = name;
  }
  EXPECT_EQ(client.call<protocol::MetadataResponse>(metadata, 13).topics.at(0).partitions.size(), 2u);
  const std::vector<Difference> uneven = differences(1);
  EXPECT_EQ(uneven, (std::vector<Difference>{{"topics[uneven].partitions", "2 items", "3 items"}}))
      << text_of(uneven);
  protocol::DescribeConfigsRequest configs;
  configs.resources.emplace_back().resource_type = 2;  // a topic
  configs.resources[0].resource_name = "short";
  configs.resources[0].configuration_keys.reset();
  client.call<protocol::DescribeConfigsResponse>(configs, 4);
  const std::vector<Difference> found = differences(2);
  ASSERT_EQ(found.size(), 2u) << text_of(found);
  EXPECT_EQ(found[0], (Difference{"results[2,short].configs[retention.ms].value", "1000", "2000"}));

  EXPECT_TRUE(proxy::proxy_metrics(*proxy).text().contains(
      "barnabas_proxy_compared_different_total{cluster=\"default\"} 2"));
  const http::Router router = proxy::make_proxy_api(*proxy, [] { return std::vector<std::string>(); });
  Json shown;
  router.match("GET", "/barnabas/v1/proxy/differences")
      .route->handler(std::make_shared<http::Request>(),
                      http::Responder([&](http::Response response) { shown = Json::parse(response.body); }));
  ASSERT_EQ(shown["data"].size(), 1u);
  const Json& latest = shown["data"][0]["differences"][0];
  EXPECT_EQ(latest["api"], "DescribeConfigs");
  EXPECT_EQ(latest["second"], "2000");
  EXPECT_EQ(latest["count"], 1);
  EXPECT_FALSE(shown["not_compared"].empty());
}

}  // namespace
}  // namespace barnabas::apps
