// A cluster in memory that loses messages and moves its leaders.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <random>
#include <thread>

#include "client/admin/topics.h"
#include "common/scheduler.h"
#include "protocol/messages/delete_groups_request.h"
#include "protocol/messages/delete_groups_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/offset_for_leader_epoch_request.h"
#include "protocol/messages/offset_for_leader_epoch_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"
#include "records/batch_builder.h"

namespace barnabas::client::memory {

using namespace protocol;
using Values = std::vector<std::string>;

// Three brokers with the topic "t". Everything runs in run_until().
class MemoryCluster final : public Sender {
 public:
  struct Log {
    std::int32_t leader = 0;
    int writes_until_led = 0;  // that the leader refuses, because it does not know the topic yet
    Values values;
    // Sequence and count, by producer id and epoch.
    std::map<std::pair<std::int64_t, int>, std::pair<std::int32_t, std::int32_t>> last_batches;
    std::deque<ErrorCode> errors_after_append;
    bool is_old = false;                                  // its format has no producer ids
    std::map<std::int32_t, std::int64_t> epochs{{0, 0}};  // the first offset of each leader epoch
    std::int32_t empty_follower = -1;  // answers fetches, as a former leader with a new disk does

    std::int32_t epoch() const { return epochs.rbegin()->first; }
    std::int32_t epoch_of(std::int64_t offset) const {
      return std::ranges::find_if(epochs.rbegin(), epochs.rend(),
                                  [&](auto one) { return one.second <= offset; })
          ->first;
    }
    // The new leader has only the first `kept` records.
    void elect(std::int32_t node, std::size_t kept) {
      const std::int32_t next = epoch() + 1;
      values.resize(kept);
      std::erase_if(epochs, [&](auto one) { return std::cmp_greater(one.second, kept); });
      epochs[next] = std::ssize(values);
      leader = node;
    }
    std::int16_t check(std::int32_t node, std::int32_t known_epoch) const {
      if (known_epoch >= 0 && known_epoch != epoch()) return wire(ErrorCode::kFencedLeaderEpoch);
      return node == leader ? 0 : wire(ErrorCode::kNotLeaderOrFollower);
    }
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
  std::optional<std::vector<Log>> stale_logs;  // what Metadata describes instead
  std::string id = "cluster";
  Uuid topic_id = Uuid::random(*system_random());
  std::deque<ErrorCode> id_errors;
  unsigned fault_percent = 0;
  std::size_t batch_bytes_max = SIZE_MAX;
  std::int32_t coordinator = 0;
  std::map<ApiKey, int> requests;

 private:
  static std::chrono::steady_clock::time_point now() { return std::chrono::steady_clock::now(); }
  static ErrorCode take(std::deque<ErrorCode>& errors) {
    if (errors.empty()) return ErrorCode::kNone;
    const ErrorCode first = errors.front();
    errors.pop_front();
    return first;
  }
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
    serve<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(node, call);
    serve<FetchRequest, FetchResponse>(node, call);
    serve<FindCoordinatorRequest, FindCoordinatorResponse>(node, call);
    serve<DeleteGroupsRequest, DeleteGroupsResponse>(node, call);
    if (happens()) return call.fail({Error::Kind::kDisconnected, "lost response"});
    call.succeed();
  }

  void answer(std::int32_t, const MetadataRequest& request, MetadataResponse& response) {
    response.cluster_id = id;
    auto& topic = response.topics.emplace_back();
    topic.topic_id = topic_id;
    topic.name = request.topics->front().name;
    if (topic.name != "t") topic.error_code = wire(ErrorCode::kUnknownTopicOrPartition);
    for (std::size_t i = 0; topic.name == "t" && i < logs.size(); ++i) {
      topic.partitions.emplace_back().partition_index = static_cast<std::int32_t>(i);
      const Log& log = stale_logs ? (*stale_logs)[i] : logs[i];
      topic.partitions.back().leader_id = log.leader;
      topic.partitions.back().leader_epoch = log.epoch();
    }
  }
  void answer(std::int32_t, const InitProducerIdRequest&, InitProducerIdResponse& response) {
    response.producer_id = next_producer_++;
    response.error_code = wire(take(id_errors));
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
        if (result.error_code == 0) result.error_code = wire(take(log.errors_after_append));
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
      if (log.is_old) return ErrorCode::kUnsupportedForMessageFormat;
      auto& [sequence, count] = log.last_batches[{batch.producer_id(), batch.producer_epoch()}];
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
      result.leader_epoch = log.epoch_of(result.offset);
      result.error_code = log.check(node, asked.current_leader_epoch);
    }
  }
  void answer(std::int32_t node, const OffsetForLeaderEpochRequest& request,
              OffsetForLeaderEpochResponse& response) const {
    response.topics.emplace_back().topic = "t";
    for (const auto& asked : request.topics.front().partitions) {
      auto& result = response.topics.back().partitions.emplace_back();
      const Log& log = logs.at(static_cast<std::size_t>(result.partition = asked.partition));
      const auto later = log.epochs.upper_bound(asked.leader_epoch);
      result.leader_epoch = std::prev(later)->first;
      result.end_offset = later == log.epochs.end() ? std::ssize(log.values) : later->second;
      result.error_code = log.check(node, asked.current_leader_epoch);
    }
  }
  // One batch of at most seven records, of the first partition that has some. It may begin before the offset.
  void answer(std::int32_t node, const FetchRequest& request, FetchResponse& response) const {
    response.responses.emplace_back().topic = "t";
    response.responses.back().topic_id = request.topics.front().topic_id;
    bool is_full = false;
    for (const auto& topic : request.topics) {
      for (const auto& asked : topic.partitions) {
        auto& result = response.responses.back().partitions.emplace_back();
        const Log& log = logs.at(static_cast<std::size_t>(result.partition_index = asked.partition));
        result.error_code = log.check(node, asked.current_leader_epoch);
        if (node == log.empty_follower ||
            (result.error_code == 0 && asked.fetch_offset > std::ssize(log.values)))
          result.error_code = wire(ErrorCode::kOffsetOutOfRange);
        if (topic.topic.empty() && topic.topic_id != topic_id)
          result.error_code = wire(ErrorCode::kUnknownTopicId);
        if (result.error_code != 0 || asked.fetch_offset >= std::ssize(log.values) ||
            std::exchange(is_full, true))
          continue;
        records::BatchOptions options;
        options.leader_epoch = log.epoch_of(asked.fetch_offset);
        options.base_offset = std::max(asked.fetch_offset / 7 * 7, log.epochs.at(options.leader_epoch));
        records::BatchBuilder builder(options);
        for (std::int64_t i = options.base_offset;
             i < std::ssize(log.values) && builder.count() < 7 && log.epoch_of(i) == options.leader_epoch;
             ++i)
          builder.add(0, std::nullopt, as_bytes(log.values[static_cast<std::size_t>(i)]));
        result.records = Payload::own(builder.build());
      }
    }
  }

  std::mt19937 random_;
  std::multimap<std::chrono::steady_clock::time_point, Task> events_;
  std::int64_t next_producer_ = 0;
  bool stopped_ = false;
};

}  // namespace barnabas::client::memory
