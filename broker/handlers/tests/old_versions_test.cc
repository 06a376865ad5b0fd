// The versions of Produce, Fetch and ListOffsets that clients before Kafka 0.11 use.
#include "broker/handlers/tests/partition_transactions.h"
#include "records/legacy/message.h"
#include "records/legacy/tests/message_sets.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using protocol::ProduceResponse;
using records::testing::kThen;
using records::testing::message_set;
using testing::error_of;
using Values = std::vector<std::string>;

class OldVersions : public testing::Transactions {
 protected:
  ProduceResponse::PartitionProduceResponse send_set(Buffer set, std::int16_t version = 2) {
    auto request = request_of({std::move(set)});
    request.transactional_id.reset();
    return caller.call<ProduceResponse>(request, version).responses.at(0).partition_responses.at(0);
  }
  static Values values_of(const FetchResponse::PartitionData& data) {
    Values values;
    ByteView set = data.records->contiguous();
    while (!set.empty()) {
      const ByteView bytes = set.first(records::peek_batch(set).size);
      values.emplace_back(as_text(*records::parse_message(bytes)->value));
      set = set.subspan(bytes.size());
    }
    return values;
  }
  FetchResponse::PartitionData fetch_set(std::int64_t offset, std::int16_t version = 3) {
    return caller.call<FetchResponse>(fetch_request(offset), version).responses.at(0).partitions.at(0);
  }
  std::vector<std::int64_t> segment_offsets(std::int64_t timestamp, std::int32_t most = 100) {
    ListOffsetsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = "orders";
    auto& partition = topic.partitions.emplace_back();
    partition.timestamp = timestamp;
    partition.max_num_offsets = most;
    return caller.call<ListOffsetsResponse>(request, 0).topics.at(0).partitions.at(0).old_style_offsets;
  }
};

TEST_F(OldVersions, MessageSetsAreReadByClientsOfEveryAge) {
  for (std::int16_t version = 0; version <= 2; ++version) {
    const std::int8_t magic = version < 2 ? 0 : 1;
    const auto written = send_set(message_set(magic, {{0, kThen, "k", "a"}, {0, kThen, "k", "b"}}), version);
    EXPECT_EQ(error_of(written.error_code), ErrorCode::kNone);
    EXPECT_EQ(written.base_offset, 2 * version);
  }
  for (std::int16_t version = 0; version <= 3; ++version)
    EXPECT_EQ(values_of(fetch_set(3, version)), (Values{"b", "a", "b"})) << version;
  EXPECT_EQ(testing::values_in(fetch(4).records->contiguous()), (Values{"a", "b"}));
}

TEST_F(OldVersions, AcknowledgesEmptyMessageSets) {
  Buffer truncated = message_set(1, {{0, kThen, "k", "a"}});
  truncated.pop_back();
  for (const Buffer& set : {Buffer(), truncated}) {
    const auto answer = send_set(set);
    EXPECT_EQ(error_of(answer.error_code), ErrorCode::kNone);
    EXPECT_EQ(answer.base_offset, -1);
  }
  EXPECT_EQ(log().log_end_offset(), 0);
}

TEST_F(OldVersions, RejectsDamagedMessages) {
  Buffer set = message_set(1, {{0, kThen, "k", "a"}});
  set.back() ^= 1;
  EXPECT_EQ(error_of(send_set(set).error_code), ErrorCode::kCorruptMessage);
  EXPECT_EQ(error_of(send_set(message_set(1, {{0, kThen, "k", std::string(2 << 20, 'x')}})).error_code),
            ErrorCode::kMessageTooLarge);
}

TEST_F(OldVersions, FetchSkipsTransactionMarkers) {
  write({}, 0, "in");
  for (int count = 0; count < 8; ++count) commit({});  // more than a segment
  const auto waiting = caller.send(fetch_request(1, 500), 3);
  EXPECT_FALSE(waiting->answered());
  plain("after");
  ASSERT_TRUE(waiting->answered());
  EXPECT_EQ(values_of(fetch_set(0)), Values{"in"});
  EXPECT_EQ(values_of(fetch_set(1)), Values{"after"});
}

// Some of these have a multiple of the size of a batch's header.
TEST_F(OldVersions, SmallMessagesOfAnyTotalSizeAreRead) {
  for (std::size_t count = 1; count <= records::kBatchHeaderBytes; ++count) {
    const std::string value(count, 'x');
    const std::int64_t offset =
        send_set(message_set(1, {{0, kThen, "k", "a"}, {0, kThen, "k", value}})).base_offset;
    EXPECT_EQ(values_of(fetch_set(offset)), (Values{"a", value}));
    EXPECT_EQ(values_of(fetch_set(offset + 1)), Values{value});
  }
}

TEST_F(OldVersions, SmallMessagesForAnUnknownTopicAreRefused) {
  auto request = request_of({message_set(1, {{0, kThen, "k", "a"}, {0, kThen, "k", "b"}})});
  request.transactional_id.reset();
  request.topic_data.at(0).name = "unknown";
  for (const std::int16_t version : {std::int16_t{2}, std::int16_t{12}}) {
    const auto response = caller.call<ProduceResponse>(request, version);
    EXPECT_EQ(error_of(response.responses.at(0).partition_responses.at(0).error_code),
              ErrorCode::kUnknownTopicOrPartition);
  }
}

TEST_F(OldVersions, ZstdCannotBeConverted) {
  records::BatchOptions options;
  options.codec = records::Codec::kZstd;
  records::BatchBuilder builder(options);
  builder.add(kThen, std::nullopt, as_bytes("z"));
  EXPECT_EQ(produce(builder.build()), ErrorCode::kNone);
  EXPECT_EQ(error_of(fetch_set(0).error_code), ErrorCode::kUnsupportedCompressionType);
}

TEST_F(OldVersions, EachPartitionReturnsItsFirstBatch) {
  caller.call<ProduceResponse>(request_of({testing::batch_of({"zero"}), testing::batch_of({"one"})}), 12);
  auto request = fetch_request(0);
  auto& partitions = request.topics[0].partitions;
  partitions[0].partition_max_bytes = 1;
  partitions.push_back(partitions[0]);
  partitions[1].partition = 1;
  const auto response = caller.call<FetchResponse>(request, 2);
  EXPECT_EQ(values_of(response.responses.at(0).partitions.at(0)), Values{"zero"});
  EXPECT_EQ(values_of(response.responses.at(0).partitions.at(1)), Values{"one"});
}

TEST_F(OldVersions, ListOffsetsReturnsSegments) {
  using Offsets = std::vector<std::int64_t>;
  EXPECT_EQ(segment_offsets(-1), Offsets{0});
  for (int count = 0; count < 3; ++count) plain(std::string(250, 'x'));
  EXPECT_EQ(segment_offsets(-1), (Offsets{3, 2, 1, 0}));
  EXPECT_EQ(segment_offsets(-1, 1), Offsets{3});
  EXPECT_EQ(segment_offsets(-2), Offsets{0});
  EXPECT_EQ(segment_offsets(5), Offsets());
  EXPECT_EQ(segment_offsets(INT64_MAX, 2), (Offsets{3, 2}));
  EXPECT_EQ(segment_offsets(-1, -1), Offsets());
}

}  // namespace
}  // namespace barnabas::broker
