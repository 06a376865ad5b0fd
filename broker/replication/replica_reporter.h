// Tells the controller about full directories, the logs of partitions without a leader, and sizes.
#pragma once

#include <functional>
#include <map>

#include "broker/partition/partition.h"
#include "broker/replication_quota.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "controller/node_commands.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

// Repeats the report while it is not empty, and costs nothing otherwise. Thread-safe. It and the references
// must outlive the last callback of the scheduler.
class ReplicaReporter {
 public:
  using Send = std::function<void(controller::ReplicaReport)>;  // must not block
  ReplicaReporter(Scheduler& scheduler, storage::LogManager& logs, const ReplicationQuotas& quotas, Send send)
      : scheduler_(scheduler), logs_(logs), quotas_(quotas), send_(std::move(send)) {}

  // See PartitionManager::set_on_role.
  void role_changed(const Partition& partition);
  // Reports soon, on the pool.
  void wake();
  // Adds a DiskUsage to one report.
  void answer_survey(std::int64_t id);
  // Waits for a running report; there are none afterwards.
  void stop();

 private:
  void report();

  Scheduler& scheduler_;
  storage::LogManager& logs_;
  const ReplicationQuotas& quotas_;
  const Send send_;
  std::atomic<bool> is_woken_ = false;
  std::atomic<bool> repeats_ = false;
  std::atomic<std::int64_t> survey_ = -1;  // that has no answer yet
  Mutex reporting_;                        // taken before mutex_
  bool stopped_ GUARDED_BY(reporting_) = false;
  Mutex mutex_;
  std::map<const Partition*, controller::LeaderlessLog> leaderless_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
