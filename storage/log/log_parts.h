// The inside of a log. Only storage/ may include this file, which the test of the layers checks.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>

#include "storage/log/log.h"
#include "storage/log/log_epochs.h"
#include "storage/log/log_flusher.h"
#include "storage/log/log_folder.h"
#include "storage/log/log_health.h"
#include "storage/log/log_inventory.h"
#include "storage/log/log_journal.h"
#include "storage/log/log_producers.h"
#include "storage/log/log_tiering.h"
#include "storage/log/segment_list.h"

namespace barnabas::storage {

// Owned by its Log. Each part says which of `locks` its methods need.
struct LogParts {
  LogParts(Log& log, LogOffsets& log_offsets, LogEnvironment& environment, LogIdentity identity,
           std::shared_ptr<const LogConfig> first_config);

  LogLocks locks;
  std::shared_ptr<const LogConfig> config GUARDED_BY(log_state);
  // A copy, so that an append needs no other lock for it.
  std::shared_ptr<const LogConfig> writer_config GUARDED_BY(log_writer);
  std::atomic<bool> has_new_config{true};
  LogOffsets& offsets;
  LogFolder folder;
  SegmentList segments{locks, folder};
  LogEpochs epochs{locks, folder, offsets};
  LogProducers producers{locks, folder};
  LogHealth health{locks, folder};
  LogInventory inventory;
  LogFlusher flusher;
  LogJournal journal;
  LogTiering tiering;
};

// Call this after a change of the offsets or the producers.
void update_stable_offset(Log& log) REQUIRES(log_state);
// Returns a segment that is not in the list and has no file yet.
SegmentPtr new_segment(const Log& log, std::int64_t base_offset, std::string_view suffix = "")
    EXCLUDES(log_state);
StorageResult<void> add_segment(Log& log, std::int64_t base_offset) REQUIRES(log_writer);
enum class RollSyncs : std::uint8_t {
  kAll,
  kOfGap,  // The caller has done the others, as LogFlusher does for a postponed roll.
  kNone,   // The caller has seen that none is needed. LogInventory::do_without() syncs if that changes.
};
StorageResult<void> roll_to(Log& log, std::int64_t base_offset, RollSyncs syncs = RollSyncs::kAll)
    REQUIRES(log_writer);

}  // namespace barnabas::storage
