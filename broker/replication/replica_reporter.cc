#include "broker/replication/replica_reporter.h"

#include <algorithm>

#include "common/contains.h"

namespace barnabas::broker {
namespace {

controller::DiskUsage measure_disk_usage(std::int64_t survey, const storage::LogDirectories& directories,
                                         const std::vector<Uuid>& full, const ReplicationQuotas& quotas) {
  controller::DiskUsage usage{.survey = survey,
                              .throttles_receiving = quotas.follower.has_held_back(),
                              .throttles_sending = quotas.leader.has_held_back(),
                              .throttles_directory_moves = quotas.moves.has_held_back()};
  for (const storage::DirectoryDescription& directory : directories.describe()) {
    usage.has_failed_directory |= !directory.online;
    if (!directory.online) continue;
    controller::DirectorySpace space{.id = directory.id, .is_cordoned = directory.cordoned};
    if (directory.total_bytes >= 0 && directory.usable_bytes >= 0) {
      // Network file systems may report the largest number.
      constexpr std::int64_t kMaxBytes = std::int64_t{1} << 52;
      const std::int64_t usable = std::min(directory.usable_bytes, kMaxBytes);
      space.total_bytes = std::min(directory.total_bytes, kMaxBytes);
      // A quota can refuse writes although the disk has space.
      const std::int64_t writable = contains(full, directory.id) ? 0 : usable;
      space.free_bytes = std::min(writable + directories.bytes_of_removed(directory.path), space.total_bytes);
      usage.total_bytes = std::max<std::int64_t>(usage.total_bytes, 0) + space.total_bytes;
      usage.free_bytes = std::max<std::int64_t>(usage.free_bytes, 0) + usable;
    }
    usage.directories.push_back(space);
    for (const auto& log : directory.partitions)
      if (log.size_bytes > 0) (log.is_future ? usage.copies : usage.logs)[log.partition] = log.size_bytes;
  }
  return usage;
}

}  // namespace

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

void ReplicaReporter::answer_survey(std::int64_t id) {
  survey_ = id;
  wake();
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
  if (const std::int64_t id = survey_.exchange(-1); id >= 0)
    next.usage = measure_disk_usage(id, logs_.log_dirs(), next.full_directories, quotas_);
  send_(std::move(next));
}

}  // namespace barnabas::broker
