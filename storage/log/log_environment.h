// What all logs of a process share.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/topic_partition.h"
#include "storage/files/file_cache.h"
#include "storage/files/file_system.h"
#include "storage/files/pending_deletions.h"
#include "storage/log/recent_batches.h"

namespace barnabas::storage {

class RemoteTier;

// The referenced objects must outlive the logs.
struct LogEnvironment {
  FileSystem& files;
  FileCache& descriptors;
  PendingDeletions& deletions;
  const Clock& clock;
  std::atomic<std::int64_t> producer_expiration_ms{86'400'000};  // producer.id.expiration.ms, dynamic
  // Called when an I/O error takes a log directory offline, on the thread that had the error. May be empty.
  std::function<void(const std::string& log_directory, const IoError& error)> on_io_error;
  // Records the microseconds of each flush. May be null; set before the first log is opened.
  std::shared_ptr<Summary> flush_times = {};
  // Called when a write finds no space, on its thread. May be empty.
  std::function<void(const std::string& log_directory)> on_full = {};
  // Called when a read suggests damage at an offset, and when a check has found some. May be empty.
  std::function<void(const TopicPartition&, std::int64_t offset)> on_suspicion = {};
  std::function<void(const TopicPartition&)> on_damage = {};
  // Called when a log has changed in another way than by an append: its start, its end, its damage, its
  // space, or because it went offline. The thread may hold any mutex of the log. May be empty.
  std::function<void(const TopicPartition&)> on_change = {};
  // May be null; set before the first log is opened.
  std::unique_ptr<RecentBatches> recent = {};
  RemoteTier* remote = nullptr;  // null without tiered storage
};

}  // namespace barnabas::storage
