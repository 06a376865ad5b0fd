// Tests produce requests that arrive together: they are written at once, but each gets the same response as
// if it were alone.
#include <functional>

#include "broker/handlers/records/apis.h"
#include "broker/tests/support/partition_world.h"
#include "broker/tests/support/scripted_gate.h"
#include "dispatch/tests/support/call.h"
#include "records/batch_builder.h"

namespace barnabas::broker {
namespace {

using dispatch::testing::Caller;
using protocol::ErrorCode;
using protocol::ProduceRequest;
using protocol::ProduceResponse;
using testing::batch_of;
using testing::values_in;
using PartitionResponse = ProduceResponse::PartitionProduceResponse;

constexpr std::int16_t kVersion = 12;

class Traffic final : public TopicTraffic {
 public:
  void produced(std::string_view, const TrafficAmount& amount) override { records += amount.messages; }
  void produce_failed(std::string_view, std::int64_t) override {
    ++failures;
    if (on_failure) on_failure();
  }
  void fetched(std::string_view, const TrafficAmount&) override {}
  void fetch_failed(std::string_view) override {}

  std::int64_t records = 0, failures = 0;
  std::function<void()> on_failure;
};

class ProducesTogether : public ::testing::Test {
 protected:
  void SetUp() override {
    apis.add<ProduceRequest, ProduceResponse>([this](const auto& context, auto&& request, auto reply) {
      ++calls;
      handle_produce(context, service, std::move(request), std::move(reply));
    });
    world.create_topic("orders", 2);
  }

  Buffer frame(const Buffer& batch, std::int32_t partition = 0, std::int16_t acks = -1,
               std::int16_t version = kVersion) const {
    ProduceRequest request;
    request.acks = acks;
    request.timeout_ms = 1000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = written_to;
    auto& data = topic.partition_data.emplace_back();
    data.index = partition;
    data.records = Payload::own(Buffer(batch));
    return Caller::frame(request, version);
  }
  static Buffer sequenced(std::int32_t sequence, const std::string& value) {
    records::BatchOptions options;
    options.producer_id = 7;
    options.producer_epoch = 0;
    options.base_sequence = sequence;
    records::BatchBuilder builder(options);
    builder.add(1'700'000'000'000, std::nullopt, as_bytes(value));
    return builder.build();
  }
  // A batch that decompresses to 40 MiB.
  static Buffer zeros() {
    records::BatchOptions options;
    options.codec = records::Codec::kGzip;
    records::BatchBuilder builder(options);
    const Buffer value(1 << 20);
    for (int i = 0; i < 40; ++i) builder.add(1'700'000'000'000, std::nullopt, value);
    return builder.build();
  }
  static PartitionResponse answer(const dispatch::testing::Outcome& outcome) {
    const auto response = Caller::decode<ProduceResponse>(outcome, kVersion);
    return response.responses.at(0).partition_responses.at(0);
  }
  std::vector<std::string> values(std::int32_t partition = 0) {
    const storage::Log& log = (*world.partitions->find(written_to, partition))->log();
    std::vector<std::string> all;
    for (std::int64_t offset = 0; offset < log.log_end_offset();) {
      const auto read = log.read(offset, 1 << 20, true, storage::ReadBound::kLogEnd);
      EXPECT_TRUE(read);
      const auto some = values_in(read->records.to_buffer());
      all.insert(all.end(), some.begin(), some.end());
      offset = read->next_offset;
    }
    return all;
  }
  static std::int16_t code(ErrorCode error) { return static_cast<std::int16_t>(error); }

  std::string written_to = "orders";
  testing::PartitionWorld world;
  Traffic traffic;
  testing::ScriptedGate gate;
  TransactionVerifier verifier{gate, world.clock, world.scheduler, {.enabled = [] { return true; }}};
  ProduceService service{*world.partitions, world.clock, traffic, verifier};
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher{apis, world.clock, nullptr};
  Caller caller{dispatcher};
  int calls = 0;
};

TEST_F(ProducesTogether, EachRequestGetsItsOwnOffsets) {
  const auto outcomes =
      caller.send_together({frame(batch_of({"a", "b"})), frame(batch_of({"x"}), 1), frame(batch_of({"c"})),
                            frame(batch_of({"y", "z"}), 1), frame(batch_of({"d"}))});
  EXPECT_EQ(calls, 1);
  ASSERT_EQ(outcomes.size(), 5u);
  std::vector<std::int64_t> offsets;
  for (const auto& outcome : outcomes) offsets.push_back(answer(*outcome).base_offset);
  EXPECT_EQ(offsets, (std::vector<std::int64_t>{0, 0, 2, 1, 3}));
  EXPECT_EQ(values(0), (std::vector<std::string>{"a", "b", "c", "d"}));
  EXPECT_EQ(values(1), (std::vector<std::string>{"x", "y", "z"}));
  EXPECT_EQ(traffic.records, 7);
}

TEST_F(ProducesTogether, OnlyTheInvalidBatchIsRejected) {
  Buffer damaged = batch_of({"damaged"});
  damaged.back() ^= 1;
  const auto outcomes =
      caller.send_together({frame(batch_of({"a"})), frame(damaged), frame(batch_of({"b"}))});
  EXPECT_EQ(answer(*outcomes[0]).base_offset, 0);
  EXPECT_EQ(answer(*outcomes[1]).error_code, code(ErrorCode::kCorruptMessage));
  EXPECT_EQ(answer(*outcomes[2]).base_offset, 1);
  EXPECT_EQ(values(), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(traffic.failures, 1);
}

TEST_F(ProducesTogether, ChecksSequencesAcrossRequests) {
  const auto outcomes = caller.send_together({frame(sequenced(0, "a")), frame(sequenced(1, "b")),
                                              frame(sequenced(3, "late")), frame(sequenced(1, "b"))});
  EXPECT_EQ(answer(*outcomes[0]).base_offset, 0);
  EXPECT_EQ(answer(*outcomes[1]).base_offset, 1);
  EXPECT_EQ(answer(*outcomes[2]).error_code, code(ErrorCode::kOutOfOrderSequenceNumber));
  EXPECT_EQ(answer(*outcomes[3]).error_code, 0);
  EXPECT_EQ(answer(*outcomes[3]).base_offset, 1) << "a repetition has the offsets of the first time";
  EXPECT_EQ(values(), (std::vector<std::string>{"a", "b"}));
}

TEST_F(ProducesTogether, NoBatchOvertakesTheRetryOfTheFirstOne) {
  const auto send = [this](std::int32_t sequence, const std::string& value, std::int32_t partition = 0) {
    return answer(*caller.send_together({frame(sequenced(sequence, value), partition)}).at(0)).error_code;
  };
  written_to = "new";
  EXPECT_EQ(send(0, "a"), code(ErrorCode::kUnknownTopicOrPartition));
  EXPECT_EQ(send(1, "b"), code(ErrorCode::kUnknownTopicOrPartition));
  world.create_topic("new", 2);
  EXPECT_EQ(send(1, "b"), code(ErrorCode::kNotLeaderOrFollower));
  EXPECT_EQ(send(2, "c"), code(ErrorCode::kNotLeaderOrFollower));
  EXPECT_EQ(send(9, "other", 1), 0) << "nothing was refused in this partition";
  caller.send_together({frame(sequenced(0, "a")), frame(sequenced(1, "b")), frame(sequenced(2, "c"))});
  EXPECT_EQ(values(), (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(ProducesTogether, AGapAfterARefusalIsNoErrorOfTheProducer) {
  const auto send = [this](std::int32_t sequence, const std::string& value) {
    return answer(*caller.send_together({frame(sequenced(sequence, value))}).at(0)).error_code;
  };
  const auto partition = *world.partitions->find("orders", 0);
  controller::PartitionImage image = *world.image()->topic("orders")->partition(0);
  const auto elect = [&](std::int32_t leader) {
    image.leader = leader;
    ++image.leader_epoch;
    ++image.partition_epoch;
    partition->apply(image);
  };
  EXPECT_EQ(send(0, "a"), 0);
  elect(-1);
  EXPECT_EQ(send(1, "b"), code(ErrorCode::kNotLeaderOrFollower));
  elect(1);
  EXPECT_EQ(send(2, "c"), code(ErrorCode::kNotLeaderOrFollower));
  EXPECT_EQ(send(1, "b"), 0);
  EXPECT_EQ(send(3, "gap"), code(ErrorCode::kOutOfOrderSequenceNumber));
  EXPECT_EQ(send(2, "c"), 0);
  EXPECT_EQ(values(), (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(ProducesTogether, ARetryIsNotAwaitedForEver) {
  written_to = "new";
  caller.send_together({frame(sequenced(0, "given up"))});
  world.create_topic("new", 1);
  world.clock.advance_ms(ExpectedRetries::kLifetimeMs - 1);
  caller.send_together({frame(sequenced(1, "too early"))});
  world.clock.advance_ms(1);
  caller.send_together({frame(sequenced(1, "b"))});
  EXPECT_EQ(values(), std::vector<std::string>{"b"});
  EXPECT_TRUE(service.retries->empty());
}

TEST_F(ProducesTogether, ANewLeaderWaitsForTheFirstBatchesOfAProducer) {
  for (const std::int32_t number : {0, 1}) {
    const auto partition = *world.partitions->find("orders", number);
    controller::PartitionImage image = *world.image()->topic("orders")->partition(number);
    image.replicas = {1, 2};
    for (const std::int32_t leader : {2, 1}) {
      image.leader = leader;
      if (leader == 1 && number == 1) image.replicas = {1};  // The only replica has moved here.
      ++image.leader_epoch;
      ++image.partition_epoch;
      partition->apply(image);
    }
  }
  const auto early = caller.send_together({frame(sequenced(2, "c")), frame(sequenced(5, "forgotten"), 1)});
  for (const auto& outcome : early)
    EXPECT_EQ(answer(*outcome).error_code, code(ErrorCode::kNotLeaderOrFollower));
  caller.send_together({frame(sequenced(0, "a")), frame(sequenced(1, "b"))});
  caller.send_together({frame(sequenced(2, "c"))});
  EXPECT_EQ(values(0), (std::vector<std::string>{"a", "b", "c"}));
  world.clock.advance_ms(Watermark::kNewLeaderMs);
  caller.send_together({frame(sequenced(5, "forgotten"), 1)});
  EXPECT_EQ(values(1), std::vector<std::string>{"forgotten"});
}

TEST_F(ProducesTogether, AKnownProducerGoesOnAfterARefusal) {
  caller.send_together({frame(sequenced(0, "a"))});
  // As if this broker had refused that batch as a follower, and then copied it from the leader.
  const std::size_t topic = std::hash<std::string>()("orders") ^ std::hash<Uuid>()(Uuid());
  service.retries->expect({7, 0, topic, 0}, 0, world.clock);
  caller.send_together({frame(sequenced(1, "b"))});
  EXPECT_EQ(values(), (std::vector<std::string>{"a", "b"}));
  EXPECT_FALSE(service.retries->admits({7, 0, topic, 0}, 1, world.clock));
}

TEST_F(ProducesTogether, APlannedBatchDoesNotOvertakeOneThatIsRefusedMeanwhile) {
  const std::size_t topic = std::hash<std::string>()("orders") ^ std::hash<Uuid>()(Uuid());
  // The plan appends in the order of the partitions' addresses.
  const std::int32_t last =
      *world.partitions->find("orders", 0) < *world.partitions->find("orders", 1) ? 1 : 0;
  traffic.on_failure = [&] { service.retries->expect({7, 0, topic, last}, 0, world.clock); };
  Buffer corrupt = batch_of({"x"});
  corrupt.back() ^= 1;
  const auto outcomes = caller.send_together({frame(corrupt, 1 - last), frame(sequenced(1, "b"), last)});
  EXPECT_EQ(answer(*outcomes[1]).error_code, code(ErrorCode::kNotLeaderOrFollower));
  caller.send_together({frame(sequenced(0, "a"), last), frame(sequenced(1, "b"), last)});
  EXPECT_EQ(values(last), (std::vector<std::string>{"a", "b"}));
}

TEST_F(ProducesTogether, AnEarlierBatchDoesNotEndTheWaitForARetry) {
  service.retries->expect({}, 1, world.clock);
  EXPECT_TRUE(service.retries->admits({}, 0, world.clock));
  EXPECT_FALSE(service.retries->admits({}, 2, world.clock));
  EXPECT_TRUE(service.retries->admits({}, 1, world.clock));
  EXPECT_TRUE(service.retries->empty());
}

TEST_F(ProducesTogether, RefusalsOfLaterBatchesLeaveRoomForFirstOnes) {
  constexpr auto kMax = static_cast<std::int64_t>(ExpectedRetries::kMax);
  const auto is_remembered = [this](std::int64_t producer, std::int32_t sequence) {
    service.retries->expect({.producer_id = producer}, sequence, world.clock);
    return !service.retries->admits({.producer_id = producer}, sequence + 1, world.clock);
  };
  for (std::int64_t producer = 0; producer <= kMax; ++producer)
    ASSERT_EQ(is_remembered(producer, 9), producer < kMax / 2);
  for (std::int64_t producer = kMax / 2; producer <= kMax; ++producer)
    ASSERT_EQ(is_remembered(producer, 0), producer < kMax);
}

TEST_F(ProducesTogether, TheOrderOfRetriesHoldsWhereSequencesWrapAround) {
  constexpr std::int32_t kLast = INT32_MAX - 7;
  service.retries->expect({}, kLast, world.clock);
  service.retries->expect({}, 2, world.clock);
  EXPECT_FALSE(service.retries->admits({}, 2, world.clock));
  EXPECT_TRUE(service.retries->admits({}, kLast, world.clock));
  service.retries->expect({}, 2, world.clock);
  EXPECT_TRUE(service.retries->admits({}, kLast, world.clock));
}

TEST_F(ProducesTogether, DifferentAcksKeepTheOrder) {
  const auto outcomes = caller.send_together(
      {frame(batch_of({"a"})), frame(batch_of({"b"}), 0, 0), frame(batch_of({"c"}), 0, 1)});
  EXPECT_EQ(answer(*outcomes[0]).base_offset, 0);
  EXPECT_TRUE(outcomes[1]->nothing);
  EXPECT_EQ(answer(*outcomes[2]).base_offset, 2);
  EXPECT_EQ(values(), (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(ProducesTogether, HandlesOtherVersionsSeparately) {
  const auto outcomes = caller.send_together(
      {frame(batch_of({"a"})), frame(batch_of({"b"}), 0, -1, 9), frame(batch_of({"c"}), 0, -1, 9)});
  EXPECT_EQ(calls, 2);
  for (const auto& outcome : outcomes) EXPECT_TRUE(outcome->response);
  EXPECT_EQ(values(), (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(ProducesTogether, AcceptsRepeatedPartitions) {
  ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 1000;
  auto& topic = request.topic_data.emplace_back();
  topic.name = written_to;
  for (int i = 0; i < 1000; ++i)
    topic.partition_data.emplace_back().records = Payload::own(batch_of({std::to_string(i)}));
  const auto response = caller.call<ProduceResponse>(request, kVersion);
  const auto& answers = response.responses.at(0).partition_responses;
  ASSERT_EQ(answers.size(), 1000u);
  for (std::size_t i = 0; i < answers.size(); ++i) EXPECT_EQ(answers[i].base_offset, i);
  EXPECT_EQ(values().at(999), "999");
}

TEST_F(ProducesTogether, MalformedRequestClosesAfterEarlierResponses) {
  Buffer cut = frame(batch_of({"cut"}));
  cut.resize(cut.size() / 2);
  const auto outcomes = caller.send_together({frame(batch_of({"a"})), cut});
  EXPECT_EQ(answer(*outcomes[0]).base_offset, 0);
  EXPECT_EQ(outcomes[1]->closed, "malformed Produce request, version 12");
}

TEST_F(ProducesTogether, ValidatesLargeBatchesOnThePool) {
  service.pool = &world.scheduler;
  const auto outcomes =
      caller.send_together({frame(batch_of({"a"})), frame(zeros()), frame(batch_of({"b"}), 1)});
  for (const auto& outcome : outcomes) EXPECT_FALSE(outcome->answered()) << "they share a run";
  EXPECT_EQ(answer(*caller.send_together({frame(batch_of({"c"}), 1)}).front()).error_code, 0)
      << "others go on";
  world.scheduler.run_pending();
  for (const auto& outcome : outcomes) EXPECT_EQ(answer(*outcome).error_code, 0);
  EXPECT_EQ((*world.partitions->find("orders", 0))->log().log_end_offset(), 41);
}

TEST_F(ProducesTogether, DifferentAcksDoNotOvertakeLargeBatches) {
  service.pool = &world.scheduler;
  const auto outcomes = caller.send_together({frame(zeros()), frame(batch_of({"behind"}), 0, 1)});
  world.scheduler.run_pending();
  EXPECT_EQ(answer(*outcomes[0]).base_offset, 0);
  EXPECT_EQ(answer(*outcomes[1]).base_offset, 40);
}

TEST_F(ProducesTogether, FillsSmallSegmentsAsWithSingleRequests) {
  TopicRules rules;
  storage::LogConfig log;
  log.segment_bytes = 400;
  rules.log = std::make_shared<const storage::LogConfig>(log);
  written_to = "small";
  world.create_topic(written_to, 1, rules);
  std::vector<Buffer> frames;
  for (int i = 0; i < 20; ++i) frames.push_back(frame(batch_of({std::string(100, 'v')})));
  for (const auto& outcome : caller.send_together(std::move(frames)))
    EXPECT_EQ(answer(*outcome).error_code, 0);
  EXPECT_EQ(values().size(), 20u);
}

}  // namespace
}  // namespace barnabas::broker
