#include "proxy/compare/identifiers.h"

#include <gtest/gtest.h>

#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/join_group_response.h"
#include "protocol/messages/metadata_response.h"
#include "protocol/messages/produce_request.h"
#include "proxy/compare/differences.h"
#include "proxy/compare/order.h"
#include "records/batch.h"
#include "records/batch_builder.h"

namespace barnabas::proxy::compare {
namespace {

using protocol::ApiKey;

// A message in the form that the comparison uses.
template <class T>
std::unique_ptr<Message> wrapped(const T& content, std::int16_t version, bool is_request) {
  protocol::Writer writer;
  content.encode(writer, version);
  EXPECT_FALSE(writer.failed()) << writer.error();
  auto message =
      is_request ? Message::make_request(T::kApiKey, version) : Message::make_response(T::kApiKey, version);
  protocol::Reader reader(SharedBytes::own(writer.finish().to_buffer()));
  EXPECT_TRUE(message->decode(reader)) << reader.error();
  return message;
}

template <class T>
T unwrapped(const Message& message, std::int16_t version) {
  protocol::Writer writer;
  message.encode(writer);
  protocol::Reader reader(SharedBytes::own(writer.finish().to_buffer()));
  T content;
  EXPECT_TRUE(content.decode(reader, version));
  return content;
}

template <class Response>
std::vector<Difference> differences_of(const Response& first, const Response& second, std::int16_t version,
                                       Identifiers& identifiers) {
  const auto left = wrapped(first, version, false), right = wrapped(second, version, false);
  return find_differences(Response::kApiKey, left->root(), right->root(), identifiers);
}

protocol::JoinGroupResponse joined(std::string member, std::int32_t generation) {
  protocol::JoinGroupResponse response;
  response.leader = response.member_id = std::move(member);
  response.generation_id = generation;
  return response;
}

TEST(CompareIdentifiers, MembersAndGenerationsAreReplacedInRequests) {
  Identifiers identifiers;
  EXPECT_TRUE(differences_of(joined("a-1", 7), joined("b-1", 2), 7, identifiers).empty());
  protocol::HeartbeatRequest heartbeat;
  heartbeat.member_id = "a-1";
  heartbeat.generation_id = 7;
  const auto request = wrapped(heartbeat, 4, true);
  const Field fields = request->root();
  EXPECT_TRUE(identifiers.translate(fields));
  const auto sent = unwrapped<protocol::HeartbeatRequest>(*request, 4);
  EXPECT_EQ(sent.member_id, "b-1");
  EXPECT_EQ(sent.generation_id, 2);
}

TEST(CompareIdentifiers, ProducersAreReplacedInRecords) {
  Identifiers identifiers;
  protocol::InitProducerIdResponse first, second;
  first.producer_id = 3;
  first.producer_epoch = 0;
  second.producer_id = 1000;
  second.producer_epoch = 4;
  EXPECT_TRUE(differences_of(first, second, 4, identifiers).empty());
  records::BatchOptions options;
  options.producer_id = 3;
  options.producer_epoch = 1;  // raised by the client
  options.base_sequence = 5;
  records::BatchBuilder batch(options);
  batch.add(1, as_bytes("k"), as_bytes("v"));
  protocol::ProduceRequest produce;
  produce.topic_data.emplace_back().partition_data.emplace_back().records = Payload::own(batch.build());
  const auto request = wrapped(produce, 9, true);
  const Field fields = request->root();
  EXPECT_TRUE(identifiers.translate(fields));
  const auto sent = unwrapped<protocol::ProduceRequest>(*request, 9);
  const records::BatchView view(sent.topic_data[0].partition_data[0].records->contiguous());
  EXPECT_EQ(view.producer_id(), 1000);
  EXPECT_EQ(view.producer_epoch(), 5);
  EXPECT_EQ(view.base_sequence(), 5);
  EXPECT_TRUE(view.crc_is_valid());
}

TEST(CompareOrder, ARequestNeedsExchangesThatItsClientKnowsToBeFinished) {
  const protocol::ApiInfo& join = *protocol::find_api(static_cast<std::int16_t>(ApiKey::kJoinGroup));
  const protocol::ApiInfo& fetch = *protocol::find_api(static_cast<std::int16_t>(ApiKey::kFetch));
  const Identifiers identifiers;
  const auto response = wrapped(joined("a-1", 1), 7, false);
  const Field named = response->root();
  protocol::HeartbeatRequest heartbeat;
  heartbeat.member_id = "a-1";
  const auto request = wrapped(heartbeat, 4, true);
  const Field fields = request->root();
  const std::vector<Subject> subjects = identifiers.subjects_of(fields);
  const Subject billing(IdKind::kGroup, "billing"), orders(IdKind::kTopicName, "orders");

  Order order;
  order.begin(12, join, {billing}, identifiers.news_in(named));
  order.begin(13, fetch, {orders}, {});
  EXPECT_EQ(order.needed_by(join, subjects), std::set<ExchangeNumber>{12});
  EXPECT_EQ(order.needed_by(join, {billing}), std::set<ExchangeNumber>{12});
  EXPECT_EQ(order.needed_by(join, {}), std::set<ExchangeNumber>{12});
  EXPECT_TRUE(order.needed_by(join, {orders}).empty());
  EXPECT_TRUE(order.is_open(12));
  order.end(12);
  EXPECT_FALSE(order.is_open(12));
  EXPECT_TRUE(order.needed_by(join, subjects).empty());
}

TEST(CompareOrder, ConsumersReadWhatProducersHaveSentBefore) {
  const protocol::ApiInfo& produce = *protocol::find_api(static_cast<std::int16_t>(ApiKey::kProduce));
  const protocol::ApiInfo& fetch = *protocol::find_api(static_cast<std::int16_t>(ApiKey::kFetch));
  const std::vector<Subject> orders{{IdKind::kTopicName, "orders"}};
  Order order;
  order.arrive(5, produce, orders);
  EXPECT_EQ(order.needed_by(fetch, orders), std::set<ExchangeNumber>{5});
  EXPECT_TRUE(order.needed_by(produce, orders).empty()) << "producers do not wait for each other";
  order.end(5);
  EXPECT_TRUE(order.needed_by(fetch, orders).empty());
}

TEST(CompareDifferences, AnIdentifierOnOneSideOnlyIsReported) {
  Identifiers identifiers;
  protocol::InitProducerIdResponse first, second;
  first.producer_id = 3;
  second.error_code = 15;
  EXPECT_EQ(differences_of(first, second, 4, identifiers),
            (std::vector<Difference>{{"error_code", std::int64_t{0}, std::int64_t{15}},
                                     {"producer_id", std::int64_t{3}, std::int64_t{-1}}}));
}

TEST(CompareDifferences, ItemsAreMatchedByNameAndAddressesLeftOut) {
  Identifiers identifiers;
  protocol::MetadataResponse first, second;
  for (const char* name : {"a", "b"}) {
    auto& topic = first.topics.emplace_back();
    topic.name = name;
    topic.topic_id = Uuid::reserved(static_cast<std::uint8_t>(*name));
    topic.partitions.resize(2);
    topic.partitions[1].partition_index = 1;
  }
  second = first;
  std::swap(second.topics[0], second.topics[1]);
  second.topics[0].topic_id = Uuid::reserved(77);
  second.topics[0].partitions[1].error_code = 5;
  second.topics[0].partitions[1].leader_id = 3;
  second.brokers.emplace_back().host = "elsewhere";
  EXPECT_EQ(
      differences_of(first, second, 12, identifiers),
      (std::vector<Difference>{{"topics[b].partitions[1].error_code", std::int64_t{0}, std::int64_t{5}}}));
  EXPECT_EQ(identifiers.translated(IdKind::kTopic, Uuid::reserved('b')), Value(Uuid::reserved(77)));
}

}  // namespace
}  // namespace barnabas::proxy::compare
