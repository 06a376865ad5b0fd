// Counts the work with the object store, and keeps its current failures for the log and the doctor.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/partition/partition_manager.h"
#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/mutex.h"
#include "storage/remote/object_store.h"

namespace barnabas::broker {

// Nodes send these numbers to each other. StoreHealth does not count the last one.
enum class StoreWork : std::uint8_t { kCopy, kRead, kDelete, kStart, kBackup };

struct StoreProblem {
  TopicPartition partition;
  StoreWork work = StoreWork::kCopy;
  std::int64_t waiting_bytes = 0;  // in closed segments without a copy
  std::string cause;
};

// Thread-safe.
class StoreHealth {
 public:
  StoreHealth(const Clock& clock, const PartitionManager& partitions)
      : clock_(clock), partitions_(partitions) {}

  // Returns the number of failures in a row.
  int note(const TopicPartition& partition, StoreWork work, const storage::StoreResult<void>& outcome);
  // Work that has failed repeatedly, and recently.
  std::vector<StoreProblem> problems();
  void forget_old();
  void write(MetricsWriter& writer) const;

  Counter copied_bytes, read_bytes;

 private:
  struct Failures {
    int count = 0;
    std::int64_t last_ms = 0;
    std::int64_t logged_ms = 0;
    std::string cause;
  };

  const Clock& clock_;
  const PartitionManager& partitions_;
  std::array<Counter, 4> errors_;  // by StoreWork
  Mutex mutex_;
  std::map<std::pair<TopicPartition, StoreWork>, Failures> failures_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
