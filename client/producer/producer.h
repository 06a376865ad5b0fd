// Writes records as Kafka's producer does: in batches, in their order, and without duplicates.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/measurements.h"
#include "client/producer/accumulator.h"
#include "common/mutex.h"
#include "common/scheduler.h"

namespace barnabas::client {

// Any thread may call, and nothing blocks. Create it with make_shared; it lives until its last callback.
// Callbacks run one at a time, on a thread of the sender or in a call of a method. The caller limits the
// bytes that wait. Each leader gets one request at a time; a batch that is too large for its topic is split.
// If the cluster is too old for idempotence or refuses it, records go without, and a retry can duplicate
// them.
class Producer : public std::enable_shared_from_this<Producer> {
 public:
  // `sender` outlives the calls of methods. When it stops, all records fail.
  Producer(Sender& sender, ProducerOptions options);

  // Optional: calls back when the topic has partitions, or after max_block.
  void await_topic(const std::string& topic, Callback<void> done);
  // A record that waits too long fails with REQUEST_TIMED_OUT, and may have been written.
  void send(const std::string& topic, const OutgoingRecord& record, Callback<Written> done);
  // Sends without lingering. Calls back when no record is left that is neither delivered nor failed.
  void flush(Task done);

  // With a transactional id: call this first, and wait for its success.
  void begin_transactions(Callback<void> done);
  // Commits the records since the last commit. Call it after flush(), and only if none of them has failed.
  void commit(Callback<void> done);

  Measurements measurements() const;

 private:
  using Time = Batch::Time;
  // A record, or a call of await_topic(), that needs newer metadata.
  struct Waiting {
    Time since;
    std::optional<OutgoingRecord> record;
    Callback<Written> done;
  };
  struct TopicState {
    Accumulator batches;
    std::deque<Waiting> waiting = {};
    std::optional<Time> known_at = {};  // when the metadata was asked for
    bool has_old_leaders = false;
    bool is_searching = false;
    Time next_search = {};
    std::optional<Time> idle_since = {};  // nothing waits, and no request is under way
  };
  // A partition whose first batch can be sent.
  struct Due {
    TopicPartition partition;
    TopicState* topic;
    PartitionQueue* queue;
    Batch* batch;
  };

  void accept(const std::string& topic, const OutgoingRecord* record, Callback<Written> done);
  TopicState& state_of(const std::string& topic) REQUIRES(mutex_);
  bool is_fresh(const TopicState& topic, Time since) const;
  bool place(TopicState& topic, const OutgoingRecord* record, Callback<Written> done) REQUIRES(mutex_);
  void search(const std::string& name, TopicState& topic, Time now) REQUIRES(mutex_);
  void found(const std::string& name, Time asked, Result<FoundLeaders, Error> leaders);
  void missed(const std::string& name, TopicState& topic, Time asked, const Error& error) REQUIRES(mutex_);

  void advance();
  void plan() REQUIRES(mutex_);
  bool is_due(const TopicPartition& partition, TopicState& topic, PartitionQueue& queue, Time now)
      REQUIRES(mutex_);
  bool forgets(TopicState& topic, Time now) REQUIRES(mutex_);
  bool has_id(const std::vector<Due>& due, Time now) REQUIRES(mutex_);
  void take_id(std::int32_t broker, const Result<ProducerId, Error>& id) REQUIRES(mutex_);
  void go_without_id() REQUIRES(mutex_);
  void begin_epoch() REQUIRES(mutex_);
  bool is_in_transaction(const std::vector<Due>& due) REQUIRES(mutex_);
  void send_to(std::int32_t leader, std::vector<Due> due) REQUIRES(mutex_);
  void answered(std::int32_t leader, const std::vector<Due>& sent, Time began,
                Result<Appended, Error> outcomes);
  void take_outcome(const Due& sent, const Result<Written, Error>& outcome) REQUIRES(mutex_);
  bool renews_id(Batch& batch, protocol::ErrorCode code) REQUIRES(mutex_);
  bool is_repeated(const Batch& batch, const Error& error) const;
  bool outlasts_errors(const Batch& batch) const;
  void finish(PartitionQueue& queue, Result<Written, Error> outcome) REQUIRES(mutex_);
  void fail_later(Callback<Written> done, Error error) REQUIRES(mutex_);
  void wake_at(Time time) REQUIRES(mutex_);
  void set_alarm(Time time, Time now) REQUIRES(mutex_);

  Sender& sender_;
  const ProducerOptions options_;
  const Admin coordinators_;
  const std::optional<Coordinator> transactions_;
  const std::unique_ptr<Random> random_ = system_random();

  mutable Mutex mutex_;
  std::map<std::string, TopicState> topics_ GUARDED_BY(mutex_);
  std::uint64_t turn_ = 0;  // of the accumulators, which only run under the lock
  std::set<std::int32_t> busy_leaders_ GUARDED_BY(mutex_);
  std::optional<ProducerId> id_ GUARDED_BY(mutex_);  // none: a new one is needed
  Time next_id_request_ GUARDED_BY(mutex_) = {};     // after a failure, and while `id_` is -1
  std::string cluster_id_ GUARDED_BY(mutex_);        // of the cluster that has given `id_`
  bool asks_coordinator_ GUARDED_BY(mutex_) = false;
  std::set<TopicPartition> in_transaction_ GUARDED_BY(mutex_);
  std::vector<Task> flushes_ GUARDED_BY(mutex_);
  std::optional<Error> stopped_ GUARDED_BY(mutex_);
  Measurements measured_ GUARDED_BY(mutex_);
  // Requests and callbacks, which run without the lock.
  std::vector<Task> tasks_ GUARDED_BY(mutex_);
  bool is_advancing_ GUARDED_BY(mutex_) = false;
  std::optional<Time> next_wake_ GUARDED_BY(mutex_);  // of the current plan()
  std::set<Time> alarms_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::client
