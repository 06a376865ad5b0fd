#include "broker/replication/replica_reporter.h"

namespace barnabas::broker {

void ReplicaReporter::role_changed(const Partition& partition) {
  const auto log = partition.leaderless_log();
  {
    const MutexLock lock(mutex_);
    if (log)
      leaderless_[&partition] = *log;
    else if (leaderless_.erase(&partition) == 0)
      return;
  }
  wake();
}

void ReplicaReporter::wake() {
  if (!is_woken_.exchange(true)) scheduler_.run_blocking(work::kReplication, [this] { report(); });
}

void ReplicaReporter::stop() {
  const MutexLock reporting(reporting_);
  stopped_ = true;
}

void ReplicaReporter::report() {
  constexpr std::chrono::milliseconds kBetweenReports(500);
  const MutexLock reporting(reporting_);
  if (stopped_) return;
  is_woken_ = false;
  controller::ReplicaReport next{.leaderless = {}, .full_directories = logs_.log_dirs().check_space()};
  {
    const MutexLock lock(mutex_);
    for (const auto& [partition, log] : leaderless_) next.leaderless.push_back(log);
  }
  if (next != controller::ReplicaReport() && !repeats_.exchange(true)) {
    scheduler_.after(kBetweenReports, [this] {
      repeats_ = false;
      wake();
    });
  }
  send_(std::move(next));
}

}  // namespace barnabas::broker
