// Producer, consumer and admin client against a cluster in memory that loses messages and moves its leaders.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <thread>

#include "client/admin/groups.h"
#include "client/consumer/consumer.h"
#include "client/producer/producer.h"
#include "protocol/messages/delete_groups_request.h"
#include "protocol/messages/delete_groups_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::client {
namespace {

using namespace std::chrono_literals;
using namespace protocol;
using Values = std::vector<std::string>;

// Three brokers with the topic "t". Everything runs in run_until().
class MemoryCluster final : public Sender {
 public:
  struct Log {
    std::int32_t leader = 0;
    int writes_until_led = 0;  // that the leader refuses, because it does not know the topic yet
    Values values;
    std::map<std::int64_t, std::pair<std::int32_t, std::int32_t>> last_batches;  // sequence and count
  };

  explicit MemoryCluster(unsigned seed = 1) : random_(seed) {}
  ~MemoryCluster() override { stop(); }

  void send(Target target, std::unique_ptr<Call> call) override {
    if (stopped_) return call->fail({Error::Kind::kStopped, "stopped"});
    events_.emplace(now(), [this, target, call = std::move(call)] { deliver(target.node, *call); });
  }
  void after(std::chrono::milliseconds delay, Callback<void> done) override {
    if (!stopped_) events_.emplace(now() + delay, [done = std::move(done)]() mutable { done({}); });
  }
  void stop() {
    stopped_ = true;
    std::exchange(events_, {}).clear();
  }
  // False if nothing is left to do before `is_done`.
  bool run_until(const std::function<bool()>& is_done) {
    while (!is_done()) {
      if (events_.empty()) return false;
      auto first = events_.extract(events_.begin());
      std::this_thread::sleep_until(first.key());
      first.mapped()();
    }
    return true;
  }

  std::vector<Log> logs{3};
  unsigned fault_percent = 0;
  std::size_t batch_bytes_max = SIZE_MAX;
  std::int32_t coordinator = 0;
  std::map<ApiKey, int> requests;

 private:
  static std::chrono::steady_clock::time_point now() { return std::chrono::steady_clock::now(); }
  bool happens() { return random_() % 100 < fault_percent; }

  template <class Request, class Response>
  void serve(std::int32_t node, Call& call) {
    if (call.api().key != Request::kApiKey) return;
    const std::int16_t version = std::min(call.options().max_version, call.api().kafka_max_version);
    Writer asked, answered;
    call.encode(asked, version);
    Reader request_bytes(SharedBytes::own(asked.finish().to_buffer()));
    Request request;
    ASSERT_TRUE(request.decode(request_bytes, version));
    Response response;
    answer(node, request, response);
    response.encode(answered, version);
    Reader response_bytes(SharedBytes::own(answered.finish().to_buffer()));
    ASSERT_TRUE(call.decode(response_bytes, version));
  }

  void deliver(std::int32_t node, Call& call) {
    ++requests[call.api().key];
    if (happens()) logs[random_() % logs.size()].leader = static_cast<std::int32_t>(random_() % 4) - 1;
    if (happens()) return call.fail({Error::Kind::kCannotConnect, "lost request"});
    serve<MetadataRequest, MetadataResponse>(node, call);
    serve<InitProducerIdRequest, InitProducerIdResponse>(node, call);
    serve<ProduceRequest, ProduceResponse>(node, call);
    serve<ListOffsetsRequest, ListOffsetsResponse>(node, call);
    serve<FetchRequest, FetchResponse>(node, call);
    serve<FindCoordinatorRequest, FindCoordinatorResponse>(node, call);
    serve<DeleteGroupsRequest, DeleteGroupsResponse>(node, call);
    if (happens()) return call.fail({Error::Kind::kDisconnected, "lost response"});
    call.succeed();
  }

  void answer(std::int32_t, const MetadataRequest& request, MetadataResponse& response) {
    auto& topic = response.topics.emplace_back();
    topic.name = request.topics->front().name;
    if (topic.name != "t") topic.error_code = wire(ErrorCode::kUnknownTopicOrPartition);
    for (std::size_t i = 0; topic.name == "t" && i < logs.size(); ++i) {
      topic.partitions.emplace_back().partition_index = static_cast<std::int32_t>(i);
      topic.partitions.back().leader_id = logs[i].leader;
    }
  }
  void answer(std::int32_t, const InitProducerIdRequest&, InitProducerIdResponse& response) {
    response.producer_id = next_producer_++;
  }
  void answer(std::int32_t, const FindCoordinatorRequest&, FindCoordinatorResponse& response) const {
    response.node_id = coordinator;
  }
  void answer(std::int32_t node, const DeleteGroupsRequest&, DeleteGroupsResponse& response) const {
    response.results.emplace_back().error_code = node == coordinator ? 0 : wire(ErrorCode::kNotCoordinator);
  }
  void answer(std::int32_t node, const ProduceRequest& request, ProduceResponse& response) {
    for (const auto& topic : request.topic_data) {
      response.responses.emplace_back().name = topic.name;
      for (const auto& data : topic.partition_data) {
        auto& result = response.responses.back().partition_responses.emplace_back();
        result.index = data.index;
        Log& log = logs.at(static_cast<std::size_t>(data.index));
        const Buffer bytes = data.records->to_buffer();
        const bool leads = log.leader == node && log.writes_until_led-- <= 0;
        result.error_code = wire(leads ? write(log, bytes) : ErrorCode::kNotLeaderOrFollower);
        result.base_offset = std::ssize(log.values) - records::BatchView(bytes).count();
      }
    }
  }
  ErrorCode write(Log& log, const Buffer& bytes) const {
    if (bytes.size() > batch_bytes_max) return ErrorCode::kMessageTooLarge;
    const records::BatchView batch(bytes);
    Values values;
    for (records::BatchRecords walk(batch); const auto* record = walk.next();)
      values.emplace_back(as_text(*record->value));
    if (std::ranges::count(values, "invalid") > 0) return ErrorCode::kInvalidRecord;
    if (batch.producer_id() >= 0) {
      auto& [sequence, count] = log.last_batches[batch.producer_id()];
      if (count > 0 && batch.base_sequence() == sequence) return ErrorCode::kNone;  // a duplicate
      if (batch.base_sequence() != sequence + count) return ErrorCode::kOutOfOrderSequenceNumber;
      sequence = batch.base_sequence();
      count = batch.count();
    }
    log.values.insert(log.values.end(), values.begin(), values.end());
    return ErrorCode::kNone;
  }
  void answer(std::int32_t node, const ListOffsetsRequest& request, ListOffsetsResponse& response) const {
    response.topics.emplace_back().name = "t";
    for (const auto& asked : request.topics.front().partitions) {
      auto& result = response.topics.back().partitions.emplace_back();
      const Log& log = logs.at(static_cast<std::size_t>(result.partition_index = asked.partition_index));
      result.offset = asked.timestamp == kEarliest ? 0 : std::ssize(log.values);
      if (log.leader != node) result.error_code = wire(ErrorCode::kNotLeaderOrFollower);
    }
  }
  // One batch of at most seven records, of the first partition that has some. It may begin before the offset.
  void answer(std::int32_t node, const FetchRequest& request, FetchResponse& response) const {
    response.responses.emplace_back().topic = "t";
    bool is_full = false;
    for (const auto& topic : request.topics) {
      for (const auto& asked : topic.partitions) {
        auto& result = response.responses.back().partitions.emplace_back();
        const Log& log = logs.at(static_cast<std::size_t>(result.partition_index = asked.partition));
        if (log.leader != node) result.error_code = wire(ErrorCode::kNotLeaderOrFollower);
        if (log.leader != node || asked.fetch_offset >= std::ssize(log.values) ||
            std::exchange(is_full, true))
          continue;
        records::BatchOptions options;
        options.base_offset = asked.fetch_offset / 7 * 7;
        records::BatchBuilder builder(options);
        for (auto i = static_cast<std::size_t>(options.base_offset);
             i < log.values.size() && builder.count() < 7; ++i)
          builder.add(0, std::nullopt, as_bytes(log.values[i]));
        result.records = Payload::own(builder.build());
      }
    }
  }

  std::mt19937 random_;
  std::multimap<std::chrono::steady_clock::time_point, Task> events_;
  std::int64_t next_producer_ = 0;
  bool stopped_ = false;
};

class RecordsTest : public testing::Test {
 protected:
  void start(ProducerOptions options) {
    options.retry_backoff = 0ms;
    producer = std::make_shared<Producer>(*cluster, std::move(options));
  }
  void send(const OutgoingRecord& record, const std::string& topic = "t") {
    producer->send(topic, record, [this, value = *record.value](Result<Written, Error> outcome) {
      EXPECT_TRUE(outcomes.emplace(value, std::move(outcome)).second) << value;
    });
  }
  void flush() {
    bool flushed = false;
    producer->flush([&] { flushed = true; });
    ASSERT_TRUE(cluster->run_until([&] { return flushed; }));
  }
  // Stops after each record if `one_by_one`.
  std::vector<Values> consume(std::size_t count, bool one_by_one) {
    bool woken = true;
    Consumer consumer(*cluster, *cluster, {.retry_backoff = 0ms}, [&] { woken = true; });
    consumer.assign({{{"t", 0}, kEarliest}, {{"t", 1}, kEarliest}, {{"t", 2}, kEarliest}});
    std::vector<Values> read(3);
    while (count > 0 && cluster->run_until([&] { return std::exchange(woken, false); })) {
      const auto got = consumer.read([&](const ReceivedRecord& received) {
        read.at(static_cast<std::size_t>(received.partition)).emplace_back(as_text(*received.record->value));
        return --count > 0 && !one_by_one;
      });
      EXPECT_TRUE(got) << got.error().to_string();
      woken |= got.value_or(0) > 0;
    }
    return read;
  }

  std::map<std::string, Result<Written, Error>> outcomes;  // by value
  std::unique_ptr<MemoryCluster> cluster = std::make_unique<MemoryCluster>();
  std::shared_ptr<Producer> producer;
};

TEST_F(RecordsTest, EachRecordIsWrittenAndReadOnceAndInOrderUnderFaults) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    cluster = std::make_unique<MemoryCluster>(seed);
    outcomes.clear();
    cluster->fault_percent = 10;
    cluster->batch_bytes_max = 150;
    start({.batch_bytes = 400});
    std::vector<Values> sent(3);
    for (std::int32_t i = 0; i < 300; ++i) {
      const Values::value_type& value = sent[static_cast<std::size_t>(i % 3)].emplace_back(std::to_string(i));
      send({.key = {}, .value = value, .partition = i % 3});
      if (i % 50 == 49) cluster->run_until([steps = 5]() mutable { return steps-- == 0; });
    }
    flush();
    for (const auto& [value, written] : outcomes) {
      ASSERT_TRUE(written) << written.error().to_string();
      EXPECT_EQ(written->offset * 3 + written->partition, std::stoi(value));
    }
    for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(cluster->logs[i].values, sent[i]);
    EXPECT_GT(producer->measurements().totals["batch-split"], 0u);
    EXPECT_EQ(consume(300, seed % 2 == 0), sent);
  }
}

TEST_F(RecordsTest, RecordsAfterALostBatchGetANewProducerId) {
  start({.batch_bytes = 1});
  for (const char* value : {"a", "invalid", "b"}) send({.key = {}, .value = value, .partition = 0});
  flush();
  EXPECT_EQ(outcomes.at("invalid").error().code, ErrorCode::kInvalidRecord);
  EXPECT_EQ(cluster->logs[0].values, (Values{"a", "b"}));
  EXPECT_EQ(cluster->requests[ApiKey::kInitProducerId], 2);
}

TEST_F(RecordsTest, ARelayFailsOnlyTheRecordsThatCannotBeWrittenAndAtOnce) {
  cluster->logs[1].leader = -1;
  start({.metadata_max_age = 0ms, .idempotent = false, .relays = true});
  send({.key = {}, .value = "no topic"}, "u");
  send({.key = {}, .value = "no leader", .partition = 1});
  send({.key = {}, .value = "no partition", .partition = 3});
  for (const char* value : {"a", "invalid", "b"}) send({.key = {}, .value = value, .partition = 0});
  flush();
  EXPECT_EQ(outcomes.at("no topic").error().code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(outcomes.at("no leader").error().code, ErrorCode::kLeaderNotAvailable);
  EXPECT_EQ(outcomes.at("no partition").error().code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(outcomes.at("invalid").error().code, ErrorCode::kInvalidRecord);
  EXPECT_EQ(cluster->logs[0].values, (Values{"a", "b"}));

  cluster->logs.resize(4);
  send({.key = {}, .value = "new partition", .partition = 3});
  flush();
  EXPECT_TRUE(outcomes.at("new partition"));
}

TEST_F(RecordsTest, ARelayWaitsForTheLeaderOfANewTopic) {
  cluster->logs[0].writes_until_led = 2;
  cluster->logs[1].writes_until_led = 4;
  start({.retry_backoff = 1ms, .batch_bytes = 1, .retries = 3, .idempotent = false, .relays = true});
  for (const char* value : {"a", "b"}) send({.key = {}, .value = value, .partition = 0});
  send({.key = {}, .value = "too late", .partition = 1});
  flush();
  EXPECT_EQ(cluster->logs[0].values, (Values{"a", "b"}));
  EXPECT_EQ(outcomes.at("too late").error().code, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(RecordsTest, RecordsExpireWithoutTopicOrLeader) {
  cluster->logs[0].leader = -1;
  start({.max_block = 20ms, .delivery_timeout = 20ms});
  send({.key = {}, .value = "no topic"}, "u");
  send({.key = {}, .value = "no leader", .partition = 0});
  flush();
  EXPECT_EQ(outcomes.at("no topic").error().message, "Topic u not present in metadata after 20 ms.");
  EXPECT_TRUE(outcomes.at("no leader").error().message.starts_with("Expiring 1 record(s) for t-0:"));
}

TEST_F(RecordsTest, LingeringRecordsFailWhenTheSenderStops) {
  start({.linger = 1h});
  send({.key = {}, .value = "a"});
  cluster->run_until([&] { return cluster->requests[ApiKey::kMetadata] == 1; });
  cluster->stop();
  send({.key = {}, .value = "b"});
  EXPECT_EQ(outcomes.at("a").error().kind, Error::Kind::kStopped);
  EXPECT_EQ(outcomes.at("b").error().kind, Error::Kind::kStopped);
}

TEST_F(RecordsTest, AFullPartitionDoesNotKeepTheOthersFromBeingRead) {
  cluster->logs[0].values.resize(700, "a");
  cluster->logs[2].values = {"c"};
  EXPECT_EQ(consume(20, false)[2], Values{"c"});
}

TEST_F(RecordsTest, ACoordinatorIsFoundOnceAndAgainWhenItMoves) {
  const Admin admin(*cluster, {.backoff = {1ms, 1ms}, .goes_on = [] { return true; }});
  const Coordinator group{"g"};
  for (const std::int32_t coordinator : {1, 1, 2}) {
    cluster->coordinator = coordinator;
    bool deleted = false;
    delete_group(admin, group, [&](const Result<void, Error>& outcome) { deleted = outcome.has_value(); });
    EXPECT_TRUE(cluster->run_until([&] { return deleted; }));
  }
  EXPECT_EQ(cluster->requests[ApiKey::kFindCoordinator], 2);
}

}  // namespace
}  // namespace barnabas::client
