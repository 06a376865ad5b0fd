// Reads records from partitions, as Kafka's consumer does.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "client/admin/topics.h"
#include "client/consumer/fetched_records.h"
#include "client/measurements.h"

namespace barnabas::client {

// In place of an offset: the first record that is not older than ConsumerOptions::reset_age.
inline constexpr std::int64_t kByAge = -100;

// Names in comments are those of Kafka's consumer, with its defaults.
struct ConsumerOptions {
  std::optional<std::int64_t> reset = kLatest;        // auto.offset.reset: kEarliest, kLatest, kByAge or none
  std::chrono::milliseconds reset_age{0};             // auto.offset.reset=by_duration:...
  bool committed_only = false;                        // isolation.level=read_committed
  std::chrono::milliseconds fetch_wait{500};          // fetch.max.wait.ms
  std::int32_t least_fetch_bytes = 1;                 // fetch.min.bytes
  std::int32_t fetch_bytes = 52'428'800;              // fetch.max.bytes
  std::int32_t partition_bytes = 1'048'576;           // max.partition.fetch.bytes
  std::chrono::milliseconds request_timeout{30'000};  // request.timeout.ms
  std::chrono::milliseconds retry_backoff{100};       // retry.backoff.ms
};

// The next offset of each partition.
using Positions = std::map<TopicPartition, std::int64_t>;

// For one thread at a time; nothing blocks. Follows leaders, and waits for partitions that do not exist. Only
// read() sends requests, so a slow reader holds at most one response of each leader.
class Consumer {
 public:
  // The senders outlive the calls of methods. They should differ, because a server answers later requests on
  // a connection only after the fetch. `wake` is called on any thread, also within read(), when read() has
  // something new to do; not after the destructor. It must not call the consumer.
  Consumer(Sender& cluster, Sender& fetching, ConsumerOptions options, std::function<void()> wake);
  ~Consumer();
  Consumer(const Consumer&) = delete;

  // Replaces the partitions. Offsets may be kEarliest, kLatest and kByAge, which read() replaces later.
  void assign(Positions positions) { positions_ = std::move(positions); }
  const Positions& positions() const { return positions_; }

  // Passes on the records of one response that has arrived, and returns their number. After records, call it
  // again for more; after 0, wait for `wake`. Errors are those that do not pass.
  Result<std::size_t, Error> read(SeeRecord see);

  const Measurements& measurements() const { return measured_; }

 private:
  using Time = std::chrono::steady_clock::time_point;
  using Step = Result<std::size_t, Error>;  // as from read()
  class Inbox;

  // A callback that lets read() pass the outcome to `take`.
  template <class T, class Take>
  Callback<T> later(Take take);
  void search();
  void pause_search();
  Step take_leaders(const Result<std::vector<Topic>, Error>& topics);
  Step take_offsets(std::int64_t wanted, const FoundOffsets& offsets);
  void fetch();
  void fetch_from(std::int32_t leader, Positions positions);
  Step take_records(const Positions& asked, const protocol::FetchResponse& response, SeeRecord see);
  Step take_error(const TopicPartition& partition, const Error& error);

  Sender& cluster_;
  Sender& fetching_;
  const ConsumerOptions options_;
  const std::shared_ptr<Inbox> inbox_;
  Positions positions_;
  Leaders leaders_;   // without those that are unknown
  int searches_ = 0;  // requests for leaders and offsets under way, and pauses before the next ones
  std::set<std::int32_t> busy_;  // leaders with a fetch under way
  bool is_pausing_ = false;
  std::map<std::int32_t, std::size_t> turns_;  // by leader: which partition comes first in a fetch
  Measurements measured_;
};

}  // namespace barnabas::client
