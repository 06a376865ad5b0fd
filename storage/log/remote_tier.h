// How a log reaches the records that only the object store has.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "common/scheduler.h"
#include "storage/log/log_types.h"

namespace barnabas::storage {

class Log;

struct RemoteRead {
  std::int64_t offset = 0;
  std::int64_t bound = INT64_MAX;  // the first offset that may not be read
  std::int64_t max_bytes = 0;
  bool min_one_batch = true;
  bool wants_aborted = false;
  std::uint64_t truncations = 0;  // of the log; after a truncation, its offsets may stand for other records
};

// One for all logs of a broker. Any thread.
class RemoteTier {
 public:
  virtual ~RemoteTier() = default;
  // Of the records below the local start. Never blocks.
  virtual std::int64_t remote_bytes(const Log& log) = 0;
  // Never blocks. Sets the records, the aborted transactions and the next offset, or `is_pending`.
  virtual StorageResult<void> read(const Log& log, const RemoteRead& wanted, ReadResult& result) = 0;
  // offset_for_timestamp() for the remote part.
  virtual StorageResult<std::optional<TimestampOffset>> search(const Log& log, std::int64_t timestamp) = 0;
  // Runs a task that searches. A slow store must not occupy the threads that sync files.
  virtual void run_search(Task task) = 0;
  virtual std::chrono::milliseconds fetch_wait() const = 0;      // remote.fetch.max.wait.ms
  virtual std::chrono::milliseconds search_timeout() const = 0;  // remote.list.offsets.request.timeout.ms
};

}  // namespace barnabas::storage
