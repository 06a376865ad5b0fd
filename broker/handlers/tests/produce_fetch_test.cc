#include "broker/handlers/records/apis.h"

#include <fcntl.h>
#include <unistd.h>

#include <limits>

#include "broker/tests/support/partition_world.h"
#include "broker/tests/support/scripted_gate.h"
#include "broker/tests/support/stand_ins.h"
#include "dispatch/tests/support/call.h"
#include "network/send_queue.h"
#include "records/batch_builder.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::ProduceRequest;
using protocol::ProduceResponse;
using testing::batch_of;
using testing::values_in;

class ProduceAndFetch : public ::testing::Test {
 protected:
  void SetUp() override {
    apis.add<ProduceRequest, ProduceResponse>([this](const auto& context, auto&& request, auto reply) {
      handle_produce(context, produce_service, std::move(request), std::move(reply));
    });
    apis.add<FetchRequest, FetchResponse>([this](const auto& context, auto&& request, auto reply) {
      handle_fetch(context, service, std::move(request), std::move(reply));
    });
    world.create_topic("orders", 2);
  }

  ProduceRequest produce_request(Buffer batch, std::int16_t acks = -1, std::int32_t partition = 0) {
    ProduceRequest request;
    request.acks = acks;
    request.timeout_ms = 1000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "orders";
    topic.topic_id = world.topic_id("orders");
    auto& data = topic.partition_data.emplace_back();
    data.index = partition;
    data.records = Payload::own(std::move(batch));
    return request;
  }
  ProduceResponse::PartitionProduceResponse produce(const Buffer& batch, std::int16_t version = 12) {
    const auto response = caller.call<ProduceResponse>(produce_request(batch), version);
    return response.responses.at(0).partition_responses.at(0);
  }
  FetchRequest fetch_request(std::int64_t offset, std::int32_t max_wait_ms = 0, std::int32_t min_bytes = 1) {
    FetchRequest request;
    request.max_wait_ms = max_wait_ms;
    request.min_bytes = min_bytes;
    auto& topic = request.topics.emplace_back();
    topic.topic = "orders";
    topic.topic_id = world.topic_id("orders");
    auto& partition = topic.partitions.emplace_back();
    partition.fetch_offset = offset;
    partition.partition_max_bytes = 1 << 20;
    return request;
  }
  static const FetchResponse::PartitionData& only(const FetchResponse& response) {
    return response.responses.at(0).partitions.at(0);
  }
  static const ProduceResponse::PartitionProduceResponse& only(const ProduceResponse& response) {
    return response.responses.at(0).partition_responses.at(0);
  }
  static std::int16_t code(ErrorCode error) { return static_cast<std::int16_t>(error); }

  testing::PartitionWorld world;
  NoTraffic traffic;
  testing::ScriptedGate gate;
  TransactionVerifier verifier{gate, world.clock, world.scheduler, {.enabled = [] { return true; }}};
  ProduceService produce_service{*world.partitions, world.clock, traffic, verifier};
  FetchSessionCache sessions{{}, world.clock, seeded_random(2)};
  FetchService service{*world.partitions, sessions, world.scheduler, traffic};
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher{apis, world.clock, nullptr};
  dispatch::testing::Caller caller{dispatcher};
};

TEST_F(ProduceAndFetch, FetchesProducedRecordsAtEveryVersion) {
  for (std::int16_t version = 3; version <= 13; ++version) {
    const auto written = produce(batch_of({"a", "b"}), version);
    EXPECT_EQ(written.error_code, 0) << "version " << version;
    EXPECT_EQ(written.base_offset, (version - 3) * 2);
  }
  for (std::int16_t version = 4; version <= 18; ++version) {
    const auto response = caller.call<FetchResponse>(fetch_request(20), version);
    const auto& partition = only(response);
    EXPECT_EQ(partition.high_watermark, 22);
    ASSERT_TRUE(partition.records);
    EXPECT_EQ(values_in(partition.records->contiguous()), (std::vector<std::string>{"a", "b"})) << version;
  }
}

// A file system in memory never misses, and a fast disk may answer before the kernel looks.
TEST_F(ProduceAndFetch, AFetchThatWouldWaitForTheDiskContinuesOnThePool) {
  const std::string value(20'000, 'v');
  for (int count = 0; count < 3; ++count) ASSERT_EQ(produce(batch_of({value})).error_code, 0);
  storage::Log& log = (*world.partitions->find("orders", 0))->log();
  ASSERT_TRUE(log.flush());
  const int file = ::open((log.directory() + "/00000000000000000000.log").c_str(), O_RDONLY | O_CLOEXEC);
  ASSERT_GE(file, 0);
  int misses = 0, deferred = 0;
  for (int round = 0; round < 40; ++round) {
    std::ignore = ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    if (round % 2 == 0) {
      misses += network::in_page_cache(file, 0, 1) ? 0 : 1;
      char byte = 0;
      ASSERT_EQ(::pread(file, &byte, 1, 0), 1);
      continue;
    }
    FetchRequest request = fetch_request(1);
    request.topics[0].partitions[0].partition_max_bytes = 30'000;
    const auto outcome = caller.send(request, 12);
    deferred += outcome->answered() ? 0 : 1;
    world.scheduler.run_pending();
    const auto response = dispatch::testing::Caller::decode<FetchResponse>(*outcome, 12);
    ASSERT_EQ(only(response).error_code, 0);
    EXPECT_EQ(values_in(only(response).records->contiguous()), std::vector{value});
  }
  ::close(file);
  EXPECT_GE(deferred, misses / 10);
  EXPECT_FALSE(log.is_offline());
}

TEST_F(ProduceAndFetch, AcksZeroHasNoResponse) {
  const auto outcome = caller.send(produce_request(batch_of({"a"}), 0), 12);
  EXPECT_TRUE(outcome->nothing);
  EXPECT_EQ(only(caller.call<FetchResponse>(fetch_request(0), 12)).high_watermark, 1);
}

TEST_F(ProduceAndFetch, AFailureWithAcksZeroClosesTheConnection) {
  const auto outcome = caller.send(produce_request(batch_of({"a"}), 0, 9), 12);
  ASSERT_TRUE(outcome->closed);
  EXPECT_THAT(*outcome->closed, ::testing::HasSubstr("UNKNOWN_TOPIC_OR_PARTITION for orders-9"));
}

TEST_F(ProduceAndFetch, OtherAcksAreRefused) {
  const auto response = caller.call<ProduceResponse>(produce_request(batch_of({"a"}), 2), 12);
  EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code,
            code(ErrorCode::kInvalidRequiredAcks));
}

TEST_F(ProduceAndFetch, UnknownTopicsHaveTheErrorOfTheirVersion) {
  auto request = produce_request(batch_of({"a"}));
  request.topic_data[0].name = "nobody";
  request.topic_data[0].topic_id = Uuid::reserved(77);
  const auto by_name = caller.call<ProduceResponse>(request, 12);
  EXPECT_EQ(by_name.responses.at(0).partition_responses.at(0).error_code,
            code(ErrorCode::kUnknownTopicOrPartition));
  const auto by_id = caller.call<ProduceResponse>(request, 13);
  EXPECT_EQ(by_id.responses.at(0).partition_responses.at(0).error_code, code(ErrorCode::kUnknownTopicId));
}

TEST_F(ProduceAndFetch, RejectsCorruptBatches) {
  Buffer batch = batch_of({"abc"});
  batch.back() ^= 1;
  EXPECT_EQ(produce(batch).error_code, code(ErrorCode::kCorruptMessage));
  EXPECT_EQ(only(caller.call<FetchResponse>(fetch_request(0), 12)).high_watermark, 0);
}

TEST_F(ProduceAndFetch, ListsRecordsWithoutKeyInACompactedTopic) {
  TopicRules rules;
  storage::LogConfig log;
  log.cleanup_compact = true;
  log.cleanup_delete = false;
  rules.log = std::make_shared<storage::LogConfig>(log);
  world.create_topic("compacted", 1, rules);
  auto request = produce_request(batch_of({"a", "b"}));
  request.topic_data[0].name = "compacted";
  const auto response = caller.call<ProduceResponse>(request, 12);
  const auto& partition = response.responses.at(0).partition_responses.at(0);
  EXPECT_EQ(partition.error_code, code(ErrorCode::kInvalidRecord));
  ASSERT_EQ(partition.record_errors.size(), 2u);
  EXPECT_EQ(partition.record_errors[1].batch_index, 1);
}

TEST_F(ProduceAndFetch, RejectsWritesToInternalTopics) {
  world.create_topic("__consumer_offsets", 1);
  auto request = produce_request(batch_of({"a"}));
  request.topic_data[0].name = "__consumer_offsets";
  const auto response = caller.call<ProduceResponse>(request, 12);
  EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code,
            code(ErrorCode::kInvalidTopicException));
}

TEST_F(ProduceAndFetch, ReturnsLogAppendTime) {
  TopicRules rules;
  rules.timestamp_type = records::TimestampType::kLogAppendTime;
  world.create_topic("stamped", 1, rules);
  auto request = produce_request(batch_of({"a"}, 5));
  request.topic_data[0].name = "stamped";
  const auto response = caller.call<ProduceResponse>(request, 12);
  EXPECT_EQ(response.responses.at(0).partition_responses.at(0).log_append_time_ms, world.clock.wall_ms());
}

TEST_F(ProduceAndFetch, DuplicateBatchHasTheFirstAppendTime) {
  TopicRules rules;
  rules.timestamp_type = records::TimestampType::kLogAppendTime;
  world.create_topic("stamped", 1, rules);
  records::BatchOptions options;
  options.producer_id = 9;
  options.producer_epoch = 0;
  options.base_sequence = 0;
  records::BatchBuilder builder(options);
  builder.add(5, std::nullopt, as_bytes("a"));
  auto request = produce_request(builder.build());
  request.topic_data[0].name = "stamped";
  const std::int64_t appended_ms = world.clock.wall_ms();
  for (int i = 0; i < 3; ++i) {
    const auto response = caller.call<ProduceResponse>(request, 12);
    const auto& partition = response.responses.at(0).partition_responses.at(0);
    EXPECT_EQ(partition.base_offset, 0);
    EXPECT_EQ(partition.log_append_time_ms, appended_ms);
    world.clock.advance_ms(1000);
  }
}

TEST_F(ProduceAndFetch, AnUnknownTopicIsReportedBeforeInvalidAcks) {
  EXPECT_EQ(only(caller.call<ProduceResponse>(produce_request(batch_of({"a"}), 5, 9), 12)).error_code,
            code(ErrorCode::kUnknownTopicOrPartition));
  Buffer two = batch_of({"a"});
  two.insert(two.end(), two.begin(), two.begin() + static_cast<std::ptrdiff_t>(two.size()));
  EXPECT_EQ(only(caller.call<ProduceResponse>(produce_request(two, 5), 12)).error_code,
            code(ErrorCode::kInvalidRecord));
  Buffer corrupt = batch_of({"a"});
  corrupt.back() ^= 1;
  EXPECT_EQ(only(caller.call<ProduceResponse>(produce_request(corrupt, 5), 12)).error_code,
            code(ErrorCode::kInvalidRequiredAcks));
}

TEST_F(ProduceAndFetch, ErrorsContainTheLogStartOffsetAsInKafka) {
  produce(batch_of({"a", "b"}));
  ASSERT_TRUE((*world.partitions->find("orders", 0))->log().delete_records_before(1));
  EXPECT_EQ(produce(batch_of({"a"})).log_start_offset, 1);
  Buffer count = batch_of({"a"});
  store_be(count.data() + records::position::kCount, std::int32_t{7});
  records::seal_batch(count);
  EXPECT_EQ(produce(count).error_code, code(ErrorCode::kInvalidRecord));
  EXPECT_EQ(produce(count).log_start_offset, 1);
  EXPECT_EQ(produce(Buffer()).error_code, code(ErrorCode::kInvalidRecord));
  EXPECT_EQ(produce(Buffer()).log_start_offset, -1);
  Buffer corrupt = batch_of({"a"});
  corrupt.back() ^= 1;
  EXPECT_EQ(produce(corrupt).log_start_offset, -1);
}

TEST_F(ProduceAndFetch, AFetchAtTheEndWaitsForData) {
  const auto waiting = caller.send(fetch_request(0, 500), 12);
  EXPECT_FALSE(waiting->answered());
  produce(batch_of({"late"}));
  ASSERT_TRUE(waiting->answered());
  const auto response = dispatch::testing::Caller::decode<FetchResponse>(*waiting, 12);
  EXPECT_EQ(values_in(only(response).records->contiguous()), std::vector<std::string>{"late"});
  EXPECT_EQ(world.scheduler.timers(), 0u);
}

TEST_F(ProduceAndFetch, EmptyFetchRespondsAfterMaxWait) {
  const auto waiting = caller.send(fetch_request(0, 500), 12);
  world.scheduler.advance_ms(499);
  EXPECT_FALSE(waiting->answered());
  EXPECT_EQ(service.waiting->value(), 1);
  world.scheduler.advance_ms(1);
  EXPECT_EQ(service.waiting->value(), 0);
  const auto response = dispatch::testing::Caller::decode<FetchResponse>(*waiting, 12);
  EXPECT_TRUE(only(response).records->empty());
  EXPECT_EQ((*world.partitions->find("orders", 0))->watchers().size(), 0u);
}

// Broker 2 follows partition 0, which has no records.
class HurriedFetch : public ProduceAndFetch {
 protected:
  void SetUp() override {
    ProduceAndFetch::SetUp();
    service.hurry = &hurry;
    lead(1);
  }
  void lead(std::int32_t epoch) {
    controller::PartitionImage image;
    image.replicas = image.isr = {testing::kBrokerId, 2};
    image.leader = testing::kBrokerId;
    image.leader_epoch = image.partition_epoch = epoch;
    (*world.partitions->find("orders", 0))->apply(image);
  }
  auto follow(std::int32_t epoch = 1) {
    auto request = fetch_request(0, 500);
    request.replica_id = 2;
    request.topics[0].partitions[0].current_leader_epoch = epoch;
    return caller.send(request, 12);
  }

  FollowerHurry hurry{world.clock};
};

TEST_F(HurriedFetch, ANewLeaderEndsTheWaitOfFollowersButNotOfConsumers) {
  const auto follower = follow();
  const auto consumer = caller.send(fetch_request(0, 500), 12);
  ASSERT_FALSE(follower->answered());
  hurry.begin();
  EXPECT_TRUE(follower->answered());
  EXPECT_EQ(hurry.held().size(), 0u);
  world.scheduler.advance_ms(499);
  EXPECT_FALSE(consumer->answered());
  world.scheduler.advance_ms(1);
  EXPECT_TRUE(consumer->answered());
}

TEST_F(HurriedFetch, FollowersWaitBrieflyUntilTheHurryHasEnded) {
  hurry.begin();
  const auto early = follow();
  EXPECT_FALSE(early->answered()) << "it would ask again without a pause";
  world.scheduler.advance_ms(FollowerHurry::kMaxWaitMs);
  EXPECT_TRUE(early->answered());

  world.scheduler.advance_ms(FollowerHurry::kLastsMs);
  const auto late = follow();
  world.scheduler.advance_ms(499);
  EXPECT_FALSE(late->answered());
  world.scheduler.advance_ms(1);
  EXPECT_TRUE(late->answered());
  EXPECT_EQ(hurry.held().size(), 0u);
}

TEST_F(HurriedFetch, AFollowerThatKnowsTheEpochFirstIsNotRefused) {
  const auto follower = follow(2);
  world.scheduler.advance_ms(50);
  lead(2);
  hurry.begin();
  world.scheduler.advance_ms(30);
  ASSERT_TRUE(follower->answered());
  EXPECT_EQ(only(dispatch::testing::Caller::decode<FetchResponse>(*follower, 12)).error_code, 0);
}

TEST_F(HurriedFetch, AnEpochThatDoesNotComeIsRefusedSoon) {
  const auto follower = follow(2);
  world.scheduler.advance_ms(100);
  ASSERT_TRUE(follower->answered());
  EXPECT_EQ(only(dispatch::testing::Caller::decode<FetchResponse>(*follower, 12)).error_code,
            code(ErrorCode::kUnknownLeaderEpoch));
}

TEST_F(ProduceAndFetch, FetchWaitsForMinBytes) {
  const Buffer batch = batch_of({std::string(100, 'x')});
  const auto waiting = caller.send(fetch_request(0, 500, static_cast<std::int32_t>(batch.size()) * 2), 12);
  produce(batch);
  EXPECT_FALSE(waiting->answered());
  produce(batch);
  EXPECT_TRUE(waiting->answered());
}

TEST_F(ProduceAndFetch, FetchDoesNotWaitAtItsSizeLimit) {
  const Buffer batch = batch_of({std::string(1000, 'x')});
  for (int count = 0; count < 3; ++count) produce(batch);
  const auto size = static_cast<std::int32_t>(batch.size());
  auto request = fetch_request(0, 500, 2 * size + 10);
  request.topics[0].partitions[0].partition_max_bytes = 2 * size + 10;
  const auto first = caller.send(request, 12);
  ASSERT_TRUE(first->answered());
  const auto response = dispatch::testing::Caller::decode<FetchResponse>(*first, 12);
  EXPECT_EQ(values_in(only(response).records->contiguous()).size(), 2u);
  request.topics[0].partitions[0].fetch_offset = 2;
  const auto rest = caller.send(request, 12);
  EXPECT_FALSE(rest->answered()) << "less than the minimum, and there may come more";
  request.max_bytes = size;
  EXPECT_TRUE(caller.send(request, 12)->answered()) << "the minimum is never above the maximum";
  world.scheduler.advance_ms(500);
  EXPECT_TRUE(rest->answered());
}

TEST_F(ProduceAndFetch, AFetchDoesNotWaitAtTheEndOfAnOldSegment) {
  TopicRules rules;
  storage::LogConfig log;
  log.segment_bytes = 1500;
  rules.log = std::make_shared<storage::LogConfig>(log);
  world.create_topic("rolling", 1, rules);
  for (int count = 0; count < 2; ++count) {
    auto request = produce_request(batch_of({std::string(1000, 'x')}));
    request.topic_data[0].name = "rolling";
    caller.call<ProduceResponse>(request, 12);
  }
  auto request = fetch_request(0, 500, 1 << 20);
  request.topics[0].topic = "rolling";
  EXPECT_TRUE(caller.send(request, 12)->answered());
}

TEST_F(ProduceAndFetch, WatchesRepeatedPartitionsOnce) {
  auto request = fetch_request(0, 500);
  request.topics[0].partitions.resize(1000, request.topics[0].partitions[0]);
  const auto waiting = caller.send(request, 12);
  EXPECT_EQ((*world.partitions->find("orders", 0))->watchers().size(), 1u);
  produce(batch_of({"late"}));
  EXPECT_EQ(dispatch::testing::Caller::decode<FetchResponse>(*waiting, 12).responses.at(0).partitions.size(),
            1u);
}

TEST_F(ProduceAndFetch, DropsFetchesOfDisconnectedClients) {
  const auto request = fetch_request(0, std::numeric_limits<std::int32_t>::max(), 1 << 20);
  const auto first = caller.send(request, 12);
  world.scheduler.advance_ms(60'000);
  EXPECT_FALSE(first->answered());
  caller.client().gone = true;
  produce(batch_of({"a"}));
  EXPECT_TRUE(first->answered());
  EXPECT_EQ(service.waiting->value(), 0);
  const auto second = caller.send(request, 12);
  world.scheduler.advance_ms(10'000);
  EXPECT_TRUE(second->answered()) << "though nothing is produced";
  EXPECT_EQ((*world.partitions->find("orders", 0))->watchers().size(), 0u);
  EXPECT_EQ(world.scheduler.timers(), 0u);
}

TEST_F(ProduceAndFetch, FetchBeyondTheEndFailsImmediately) {
  const auto response = caller.call<FetchResponse>(fetch_request(1, 500), 12);
  EXPECT_EQ(only(response).error_code, code(ErrorCode::kOffsetOutOfRange));
  EXPECT_EQ(only(response).high_watermark, -1);
}

TEST_F(ProduceAndFetch, ReturnsTheWholeFirstBatch) {
  produce(batch_of({std::string(1000, 'x')}));
  produce(batch_of({std::string(1000, 'y')}));
  auto request = fetch_request(0);
  request.topics[0].partitions[0].partition_max_bytes = 10;
  const auto response = caller.call<FetchResponse>(request, 12);
  EXPECT_EQ(values_in(only(response).records->contiguous()).size(), 1u);
}

TEST_F(ProduceAndFetch, TheTotalLimitStopsAfterTheFirstBatch) {
  produce(batch_of({std::string(1000, 'x')}));
  auto second = produce_request(batch_of({std::string(1000, 'y')}), -1, 1);
  caller.call<ProduceResponse>(second, 12);
  auto request = fetch_request(0);
  auto& other = request.topics[0].partitions.emplace_back();
  other.partition = 1;
  other.partition_max_bytes = 1 << 20;
  request.max_bytes = 500;
  const auto response = caller.call<FetchResponse>(request, 12);
  EXPECT_FALSE(response.responses.at(0).partitions.at(0).records->empty());
  EXPECT_TRUE(response.responses.at(0).partitions.at(1).records->empty());
}

TEST_F(ProduceAndFetch, LeaderEpochsAreChecked) {
  auto request = fetch_request(0, 500);
  request.topics[0].partitions[0].current_leader_epoch = 1;
  EXPECT_EQ(only(caller.call<FetchResponse>(request, 12)).error_code, code(ErrorCode::kUnknownLeaderEpoch));
}

TEST_F(ProduceAndFetch, TopicDeletionCompletesFetches) {
  const auto waiting = caller.send(fetch_request(0, 500), 12);
  world.delete_topic("orders");
  const auto response = dispatch::testing::Caller::decode<FetchResponse>(*waiting, 12);
  EXPECT_EQ(only(response).error_code, code(ErrorCode::kUnknownTopicOrPartition));
}

TEST_F(ProduceAndFetch, IncrementalFetchReturnsOnlyChangedPartitions) {
  auto opening = fetch_request(0);
  opening.session_epoch = 0;
  auto& other = opening.topics[0].partitions.emplace_back();
  other.partition = 1;
  other.partition_max_bytes = 1 << 20;
  const auto opened = caller.call<FetchResponse>(opening, 13);
  ASSERT_NE(opened.session_id, 0);
  EXPECT_EQ(opened.responses.at(0).partitions.size(), 2u);

  FetchRequest next;
  next.session_id = opened.session_id;
  next.session_epoch = 1;
  next.max_wait_ms = 500;
  next.min_bytes = 1;
  const auto waiting = caller.send(next, 13);
  EXPECT_FALSE(waiting->answered());
  caller.call<ProduceResponse>(produce_request(batch_of({"x"}), -1, 1), 12);
  const auto response = dispatch::testing::Caller::decode<FetchResponse>(*waiting, 13);
  ASSERT_EQ(response.responses.size(), 1u);
  ASSERT_EQ(response.responses[0].partitions.size(), 1u);
  EXPECT_EQ(response.responses[0].partitions[0].partition_index, 1);
}

TEST_F(ProduceAndFetch, RejectsFollowersWithoutAReplica) {
  auto request = fetch_request(0);
  request.replica_id = 5;
  const auto response = caller.call<FetchResponse>(request, 12);
  EXPECT_EQ(response.responses.at(0).partitions.at(0).error_code, code(ErrorCode::kUnknownLeaderEpoch));
}

}  // namespace
}  // namespace barnabas::broker
