// Reads records from partitions, as Kafka's consumer does.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/consumer/position_epochs.h"
#include "client/consumer/requests.h"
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
  bool checks_crcs = true;                            // check.crcs
};

// The next offset of each partition.
using Positions = std::map<TopicPartition, std::int64_t>;

// For one thread at a time; nothing blocks. Follows leaders, and waits for partitions that do not exist. Only
// read() sends requests, so a slow reader holds at most one response of each leader.
//
// Before it reads from a new leader, it validates its position there (KIP-320). It continues where the logs
// diverge, or at the start of a topic that was created again. Without `reset`, both are errors until a seek.
class Consumer {
 public:
  // The senders outlive the calls of methods. They should differ, because a server answers later requests on
  // a connection only after the fetch. `wake` is called on any thread, also within read(), when read() has
  // something new to do; not after the destructor. It must not call the consumer.
  Consumer(Sender& cluster, Sender& fetching, ConsumerOptions options, std::function<void()> wake);
  ~Consumer();
  Consumer(const Consumer&) = delete;

  // Replaces the partitions. Offsets may be kEarliest, kLatest and kByAge, which read() replaces later.
  // `committed` has the leader epochs of the offsets that come from a group.
  void assign(Positions positions, const CommittedOffsets& committed = {});
  // Moves to an offset that a user has chosen, which is not validated. Ignores other partitions.
  void seek(const TopicPartition& partition, std::int64_t offset);
  const Positions& positions() const { return positions_; }
  // The offset with its leader epoch, if the consumer has been there.
  CommittedOffset to_commit(const TopicPartition& partition, std::int64_t offset) const;

  // Passes on the records of one response that has arrived, and returns their number. After records, call it
  // again for more; after 0, wait for `wake`. Errors are those that do not pass.
  Result<std::size_t, Error> read(SeeRecord see);

  const Measurements& measurements() const { return measured_; }

 private:
  using Time = std::chrono::steady_clock::time_point;
  using Step = Result<std::size_t, Error>;  // as from read()
  class Inbox;

  struct Track {
    Leader leader;            // the newest one that was seen
    bool has_leader = false;  // `leader` is believed to be current
    bool is_valid = false;    // the position was compared with the log of `leader`
    bool is_asking = false;   // a request for the position is under way
    bool is_outside = false;  // the last fetch from `leader` was out of range
    PositionEpochs epochs;
    std::optional<Time> ahead_since;  // the position's epoch is newer than that of the metadata
    std::optional<Error> failure;     // until a seek
  };
  using ByLeader = std::map<std::int32_t, AskedPartitions>;

  // A callback that lets read() pass the outcome to `take`.
  template <class T, class Take>
  Callback<T> later(Take take);
  AskedPartition state_of(const TopicPartition& partition) const;
  Track* unchanged(const AskedPartition& asked);
  void send_requests();
  void search(const std::vector<std::string>& topics);
  void pause_search();
  Step take_leaders(const Result<FoundLeaders, Error>& found);
  void take_leader(const TopicPartition& partition, Track& track, const Leader& leader);
  void place(AskedPartitions asked);
  Step take_positions(const AskedPartitions& asked, const Answers<Position>& answers);
  void go_back(const TopicPartition& partition, Position position, std::string reason);
  void fetch(AskedPartitions asked);
  Step take_records(const AskedPartitions& asked, const Answers<FetchedPartition>& answers, SeeRecord see);
  Step take_error(const TopicPartition& partition, const Error& error);

  Sender& cluster_;
  Sender& fetching_;
  const ConsumerOptions options_;
  const std::shared_ptr<Inbox> inbox_;
  Positions positions_;
  std::map<TopicPartition, Track> tracks_;  // of the same partitions
  int searches_ = 0;             // a request for leaders under way, and a pause before the next one
  std::set<std::int32_t> busy_;  // leaders with a fetch under way
  bool is_pausing_ = false;
  std::map<std::int32_t, std::size_t> turns_;  // by leader: which partition comes first in a fetch
  Measurements measured_;
};

}  // namespace barnabas::client
