#include "apps/tests/conversation.h"

#include <algorithm>
#include <boost/system/system_error.hpp>

#include "common/strings/text.h"
#include "protocol/messages/create_partitions_request.h"
#include "protocol/messages/create_partitions_response.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/delete_records_request.h"
#include "protocol/messages/delete_records_response.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/describe_topic_partitions_request.h"
#include "protocol/messages/describe_topic_partitions_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"
#include "protocol/messages/offset_for_leader_epoch_request.h"
#include "protocol/messages/offset_for_leader_epoch_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"
#include "proxy/rewrite/versions.h"

namespace barnabas::apps {
namespace {

void replace_all(std::string& text, std::string_view from, char with) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at))
    text.replace(at, from.size(), from.size(), with);
}

}  // namespace

Conversation::Conversation(std::uint16_t port, Way way, std::int16_t step)
    : port_(port), way_(way), step_(step), suffix_(concat('-', static_cast<char>(way), step + 10)) {
  client_.emplace(port);
}

std::vector<Exchange> Conversation::run() {
  struct Part {
    void (Conversation::*run)();
    std::int16_t versions;  // the most that one of its APIs has
  };
  constexpr Part kParts[] = {
      {&Conversation::create_topic, kSteps},  {&Conversation::write_and_read, kSteps},
      {&Conversation::use_classic_group, 10}, {&Conversation::use_consumer_group, 2},
      {&Conversation::use_share_group, 2},    {&Conversation::use_streams_group, 2},
      {&Conversation::use_transaction, 7},    {&Conversation::change_configs, 4},
      {&Conversation::change_access, 3},      {&Conversation::use_tokens, 3},
      {&Conversation::move_partitions, 5},    {&Conversation::describe_cluster, 6},
      {&Conversation::change_cluster, 3},     {&Conversation::delete_topic, kSteps},
      {&Conversation::authenticate, 3},
  };
  for (const Part& part : kParts)
    if (step_ < part.versions) (this->*part.run)();
  for (Exchange& each : exchanges_) {
    for (const std::string& id : ids_) replace_all(each.response, id, '*');
    replace_all(each.response, suffix_, '*');  // last, because a random id may contain it
  }
  return std::move(exchanges_);
}

std::int16_t Conversation::version_of(protocol::ApiKey key) const {
  const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(key));
  std::int16_t newest = api.kafka_max_version;
  while (!proxy::is_forwarded(static_cast<std::int16_t>(key), newest, proxy::NewerRequests::kStrict))
    --newest;
  return std::min(newest, static_cast<std::int16_t>(api.kafka_min_version + step_));
}

std::string Conversation::name(std::string_view what) const {
  return concat(what, suffix_);
}

std::optional<Buffer> Conversation::exchange(ByteView request) {
  try {
    return client_->ask(request);
  } catch (const boost::system::system_error&) {
    client_.emplace(port_);
    return std::nullopt;
  }
}

void Conversation::create_topic() {
  topic_ = name("topic");
  protocol::CreateTopicsRequest create;
  auto& topic = create.topics.emplace_back();
  topic.name = topic_;
  topic.num_partitions = 2;
  topic.replication_factor = 1;
  auto& config = topic.configs.emplace_back();
  config.name = "retention.ms";
  config.value = "-1";
  ask<protocol::CreateTopicsResponse>(create);

  protocol::MetadataRequest metadata;
  metadata.topics->emplace_back().name = topic_;
  const Change<protocol::MetadataResponse> hide_ports = [this](protocol::MetadataResponse& response) {
    for (auto& broker : response.brokers) hide(broker.port);
  };
  ask_until<protocol::MetadataResponse>(
      metadata,
      [](const protocol::MetadataResponse& response) {
        return response.topics.size() == 1 && response.topics[0].error_code == 0;
      },
      hide_ports);
  const auto found = ask_in<protocol::MetadataResponse>(12, metadata, hide_ports);
  if (found.topics.empty() || found.brokers.empty()) return;
  topic_id_ = found.topics[0].topic_id;
  node_ = found.brokers[0].node_id;
  ids_.emplace_back(topic_id_.bytes.begin(), topic_id_.bytes.end());

  protocol::CreatePartitionsRequest more;
  auto& grown = more.topics.emplace_back();
  grown.name = topic_;
  grown.count = 3;
  grown.assignments.reset();
  more.timeout_ms = 10'000;
  ask<protocol::CreatePartitionsResponse>(more);
  protocol::DescribeTopicPartitionsRequest describe;
  describe.topics.emplace_back().name = topic_;
  ask_until<protocol::DescribeTopicPartitionsResponse>(
      describe, [](const protocol::DescribeTopicPartitionsResponse& response) {
        return response.topics.size() == 1 && response.topics[0].partitions.size() == 3;
      });
}

std::int16_t Conversation::produce(const records::BatchOptions& options,
                                   std::optional<std::string> transaction) {
  records::BatchBuilder builder(options);
  for (const std::string_view value : {"first", "second"})
    builder.add(1'700'000'000'000, as_bytes("key"), as_bytes(value));
  protocol::ProduceRequest produce;
  produce.transactional_id = std::move(transaction);
  produce.acks = -1;
  produce.timeout_ms = 10'000;
  auto& topic = produce.topic_data.emplace_back();
  topic.name = topic_;
  topic.topic_id = topic_id_;
  topic.partition_data.emplace_back().records = Payload::own(builder.build());
  const auto response = ask<protocol::ProduceResponse>(produce);
  return response.responses.empty() ? std::int16_t{-1}
                                    : response.responses[0].partition_responses[0].error_code;
}

void Conversation::write_and_read() {
  EXPECT_EQ(produce({}, std::nullopt), 0);
  protocol::ProduceRequest lost;
  lost.acks = -1;
  auto& unknown = lost.topic_data.emplace_back();
  unknown.name = "unknown";
  unknown.partition_data.emplace_back().records = Payload();
  ask<protocol::ProduceResponse>(lost);

  protocol::FetchRequest fetch;
  fetch.max_wait_ms = 1000;
  fetch.min_bytes = 1;
  auto& wanted = fetch.topics.emplace_back();
  wanted.topic = topic_;
  wanted.topic_id = topic_id_;
  wanted.partitions.emplace_back().partition_max_bytes = 1 << 20;
  const auto fetched = ask<protocol::FetchResponse>(fetch);
  EXPECT_TRUE(fetched.responses.size() == 1 && !fetched.responses[0].partitions[0].records->empty());

  protocol::ListOffsetsRequest offsets;
  offsets.replica_id = -1;
  auto& listed = offsets.topics.emplace_back();
  listed.name = topic_;
  for (const std::int64_t timestamp : {-1, -2}) {  // the end and the beginning
    auto& partition = listed.partitions.emplace_back();
    partition.partition_index = static_cast<std::int32_t>(listed.partitions.size()) - 1;
    partition.timestamp = timestamp;
  }
  // Kafka's order depends on the topic's name.
  ask<protocol::ListOffsetsResponse>(offsets, [](protocol::ListOffsetsResponse& response) {
    for (auto& each : response.topics)
      std::ranges::sort(each.partitions, {}, [](auto& one) { return one.partition_index; });
  });

  protocol::OffsetForLeaderEpochRequest epochs;
  auto& asked = epochs.topics.emplace_back();
  asked.topic = topic_;
  asked.partitions.emplace_back();
  ask<protocol::OffsetForLeaderEpochResponse>(epochs);

  protocol::DeleteRecordsRequest removal;
  auto& shortened = removal.topics.emplace_back();
  shortened.name = topic_;
  shortened.partitions.emplace_back().offset = 1;
  removal.timeout_ms = 10'000;
  ask<protocol::DeleteRecordsResponse>(removal);
}

void Conversation::delete_topic() {
  protocol::DeleteTopicsRequest removal;
  if (version_of(protocol::ApiKey::kDeleteTopics) >= 6)
    removal.topics.emplace_back().name = topic_;
  else
    removal.topic_names.push_back(topic_);
  removal.timeout_ms = 10'000;
  ask<protocol::DeleteTopicsResponse>(removal);
}

}  // namespace barnabas::apps
