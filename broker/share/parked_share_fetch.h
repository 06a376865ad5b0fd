// A share fetch that waits until records are available or max_wait_ms has passed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/partition/response_files.h"
#include "broker/share/share_partition_manager.h"
#include "common/monitoring/metrics.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "network/response_slot.h"

namespace barnabas::share {

// The result for one partition.
struct SharedRecords {
  SessionPartition partition;
  std::shared_ptr<broker::Partition> led;  // null if not found
  HostedPartition::Taken taken;
};

// Completed by the caller itself, by a partition with new records or by the timer, whichever is first. While
// it waits, the watch lists and the timer own it. Its mutex is locked before the
// mutexes of partitions.
class ParkedShareFetch final : public broker::DataWatcher,
                               public SessionFetch,
                               public std::enable_shared_from_this<ParkedShareFetch> {
 public:
  struct Wants {
    std::string group_id;
    Holder member;
    std::int32_t max_wait_ms = 0;
    std::int32_t min_bytes = 0;
    std::int32_t max_bytes = 0;
    std::int32_t max_records = 0;
    std::int32_t batch_size = 1;
    bool record_limit = false;
    std::vector<SessionPartition> partitions = {};           // in the order in which they are served
    std::shared_ptr<broker::ResponseFiles> files = {};       // null: no limit
    std::shared_ptr<network::ResponseSink> connection = {};  // on whose thread a woken fetch reads
  };
  // Receives the partitions with an error and those of the last read. Called once, with the mutex held.
  using Done = std::move_only_function<void(std::vector<SharedRecords>)>;

  ParkedShareFetch(SharePartitionManager& manager, Wants wants, std::shared_ptr<Gauge> waiting, Done done)
      : manager_(manager), wants_(std::move(wants)), waiting_(std::move(waiting)), done_(std::move(done)) {}

  // Reads the partitions, then completes or waits. Call once.
  void begin();
  void data_changed(broker::WatchList& list) override;
  // Completes the fetch without records.
  void stop() override;

 private:
  struct Part {
    SessionPartition partition;
    std::shared_ptr<HostedPartition> hosted;  // null: see `failure`
    HostedPartition::Taken failure = {};
  };

  void find_partitions() REQUIRES(mutex_);
  void load_partitions() REQUIRES(mutex_);
  // Starts to wait, unless the fetch can complete immediately.
  void begin_to_wait() REQUIRES(mutex_);
  void note_failures() REQUIRES(mutex_);
  // Acquires records if there are enough or if `now` is true. Returns true when the fetch is complete.
  bool look(bool now) REQUIRES(mutex_);
  bool is_worth_taking() REQUIRES(mutex_);
  void watch() REQUIRES(mutex_);
  void time_out();
  void finish(std::vector<SharedRecords> records) REQUIRES(mutex_);

  SharePartitionManager& manager_;
  const Wants wants_;
  const std::shared_ptr<Gauge> waiting_;
  Mutex mutex_;
  Done done_ GUARDED_BY(mutex_);  // empty after completion
  std::vector<Part> parts_ GUARDED_BY(mutex_);
  TimerId timer_ GUARDED_BY(mutex_) = 0;
  bool is_waiting_ GUARDED_BY(mutex_) = false;
  bool is_watching_ GUARDED_BY(mutex_) = false;
  bool is_woken_ GUARDED_BY(mutex_) = false;       // and has not read since
  bool awaits_states_ GUARDED_BY(mutex_) = false;  // at the last read, a partition was still loading
};

}  // namespace barnabas::share
