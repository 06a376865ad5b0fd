// A share partition on its leader: combines the state machine (SharePartition) with a mutex, the log, a timer
// and the persister.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/configs/group_configs.h"
#include "broker/partition/partition.h"
#include "broker/share/dead_letter_queue.h"
#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "coordinators/delivery/share_partition.h"
#include "coordinators/share/persister.h"

namespace barnabas::share {

// Metrics of share partitions. Their registration assigns Kafka's names.
struct ShareCounts {
  std::shared_ptr<Counter> lock_timeouts = std::make_shared<Counter>();
  std::shared_ptr<Summary> load_time_ms = std::make_shared<Summary>();
  // Number of acknowledged records by type: accepted, released, rejected, renewed.
  std::array<std::shared_ptr<Counter>, 4> acknowledged = {
      std::make_shared<Counter>(), std::make_shared<Counter>(), std::make_shared<Counter>(),
      std::make_shared<Counter>()};

  void count(std::span<const AcknowledgeBatch> batches) const;
};

// Dependencies of share partitions. The referenced objects must outlive the partitions and their last
// callback.
struct HostEnvironment {
  Persister& persister;
  const Clock& clock;
  Scheduler& scheduler;
  std::function<broker::ShareGroupConfig(const std::string& group_id)> config_of;
  DeadLetterQueue* dead_letters = nullptr;  // may be null if no group ever has a dead-letter topic
  // Changes after any result of config_of has changed. If empty, no result is kept.
  std::function<std::int64_t()> config_version = {};
  ShareCounts counts = {};
};

ShareLimits limits_of(const broker::ShareGroupConfig& config);

// Thread-safe. Shared by the SharePartitionManager and its users. A fenced partition delivers no records and
// writes no state. The mutex is held while a member reads records, including batch headers, so that no record
// is delivered to two members. It is never held during calls of the persister, a watcher or an answerer.
// Records that are not in the page cache are first read on the pool, which then wakes the watchers.
class HostedPartition : public std::enable_shared_from_this<HostedPartition> {
 public:
  using Answerer = coordinators::Answerer<StateResult>;
  // Called without locks held when the persister reports a newer owner of the state. The caller must then
  // create a new object.
  using Lost = std::function<void(const HostedPartition&)>;

  HostedPartition(SharePartitionKey key, std::shared_ptr<broker::Partition> partition,
                  HostEnvironment& environment, Lost lost);

  // Reads the persisted state on the first call and wakes the watchers afterwards.
  void load();

  const SharePartitionKey& key() const { return key_; }
  broker::Partition& partition() const { return *partition_; }
  // Fetches that wait for available records.
  broker::WatchList& watchers() { return watchers_; }
  // False after a change of the leader epoch, the loss of leadership or the deletion of the topic.
  bool is_current() const;
  // The result of loading: NONE, or an error such as COORDINATOR_NOT_AVAILABLE. Nullopt while the state is
  // being read.
  std::optional<StateResult> loaded() const;

  struct Wants {
    Holder member;
    bool record_limit = false;
    std::int32_t batch_size = 1;
    std::int32_t max_records = 0;
    std::int64_t max_bytes = 0;
    bool min_one_batch = false;
  };
  struct Taken {
    protocol::ErrorCode error = protocol::ErrorCode::kNone;
    std::string message = {};
    Payload records = {};  // complete batches that contain all acquired records and possibly others
    std::vector<AcquiredRange> acquired = {};
    std::int64_t count = 0;
    std::optional<std::int32_t> lock_duration_ms = {};  // of the group
    bool goes_on = false;  // no records found yet, but the search is not complete
  };
  // Acquires records for a member. Returns none while the partition is loading, fenced or at its limit of
  // records in flight.
  Taken take(const Wants& wants);
  // Whether records can be acquired, and how many bytes of them are readable (at most `max_bytes`).
  struct Readable {
    bool can_acquire = false;
    protocol::ErrorCode error = protocol::ErrorCode::kNone;
    std::int64_t bytes = 0;
  };
  Readable readable(std::int64_t max_bytes);

  // Calls `answerer` after the change is persisted or rejected. Errors: INVALID_RECORD_STATE,
  // INVALID_REQUEST, and from the persister COORDINATOR_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER,
  // UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_SERVER_ERROR.
  void acknowledge(const std::string& member, std::vector<AcknowledgeBatch> batches, Answerer answerer);
  void release(const std::string& member, Answerer answerer);
  // Stops the partition permanently.
  void fence();
  // Fences the partition when no writes or dead letters are pending. Returns true if that is immediate;
  // otherwise calls `lost` later, unless keep() is called before.
  bool fence_when_idle();
  // False if only dead letters delay the end. That can take so long that the stored state was reset
  // meanwhile.
  bool keep();

  struct Numbers {
    std::int64_t in_flight = 0;
    std::size_t batches = 0;
  };
  Numbers numbers() const;

 private:
  enum class Status : std::uint8_t { kLoading, kReady, kFailed, kFenced };
  // A state change to persist. `confirms`: SharePartition::finish must be called with the result.
  struct PendingWrite {
    std::vector<StateBatch> batches;
    bool confirms = false;
    Answerer answerer = {};
  };

  const broker::ShareGroupConfig& config() REQUIRES(mutex_);
  ShareLimits limits() REQUIRES(mutex_) { return limits_of(config()); }
  void on_loaded(PartitionState&& state, bool may_block = false);
  void carry_out(SharePartition::Change&& change, Answerer&& answerer);
  void push(PendingWrite write);
  // Sends the pending writes one at a time, so that an older start offset never overwrites a newer one.
  void pump();
  std::optional<StateWrite> next_write() REQUIRES(mutex_);
  void on_written(StateResult&& result);
  // Passes the archiving records to the queue, unless it is still busy with earlier ones.
  void send_dead_letters();
  void on_dead_letters(std::span<const DeadLetters> done);
  bool is_ready() const;
  void arm_timer() REQUIRES(mutex_);
  void on_timer();
  // The data read at the next fetch offset.
  struct Look {
    protocol::ErrorCode error = protocol::ErrorCode::kNone;
    std::string message = {};
    std::int64_t offset = 0;
    storage::ReadResult read = {};
  };
  Look look(std::int64_t max_bytes, bool min_one_batch, bool committed_only) REQUIRES(mutex_);
  bool take_once(const Wants& wants, const broker::ShareGroupConfig& config, Taken& taken) REQUIRES(mutex_);
  void warm_up(std::int64_t max_bytes, std::int32_t max_records) REQUIRES(mutex_);

  const SharePartitionKey key_;
  const std::shared_ptr<broker::Partition> partition_;
  const std::int32_t leader_epoch_;
  HostEnvironment& environment_;
  const Lost lost_;
  const std::int64_t load_start_ms_;
  broker::WatchList watchers_;
  std::atomic<bool> load_begun_{false};

  mutable Mutex mutex_;
  Status status_ GUARDED_BY(mutex_) = Status::kLoading;
  StateResult load_result_ GUARDED_BY(mutex_);
  std::optional<SharePartition> core_ GUARDED_BY(mutex_);  // once loaded
  std::int32_t state_epoch_ GUARDED_BY(mutex_) = 0;
  std::deque<PendingWrite> waiting_ GUARDED_BY(mutex_);
  std::vector<PendingWrite> writing_ GUARDED_BY(mutex_);  // the parts of the current write
  bool is_writing_ GUARDED_BY(mutex_) = false;
  bool is_sending_ GUARDED_BY(mutex_) = false;   // the queue has dead letters of this partition
  bool is_retiring_ GUARDED_BY(mutex_) = false;  // fence_when_idle() was called
  bool is_warming_ GUARDED_BY(mutex_) = false;
  // The read after a warm-up may wait for the disk, so that it succeeds even if the pages are gone again.
  std::int64_t may_block_until_ms_ GUARDED_BY(mutex_) = INT64_MIN;
  broker::ShareGroupConfig config_ GUARDED_BY(mutex_);
  std::optional<std::int64_t> config_version_ GUARDED_BY(mutex_);
  TimerId timer_ GUARDED_BY(mutex_) = 0;
  std::int64_t timer_at_ms_ GUARDED_BY(mutex_) = INT64_MAX;
};

// Converts an error of the persister to the error for the member.
StateResult client_error(StateResult&& result);

}  // namespace barnabas::share
