// Removes records from the start or the end of a log, for callers that hold its mutexes across several steps.
#pragma once

#include <cstdint>

#include "storage/log/log_parts.h"

namespace barnabas::storage {

void advance_log_start(Log& log, std::int64_t offset);
// Invalidates the view of a compaction in progress.
void note_truncation(Log& log, std::int64_t offset);
// These two as Log::truncate_to and Log::truncate_fully_and_start_at.
StorageResult<void> truncate_locked(Log& log, std::int64_t offset) REQUIRES(log_swap, log_writer);
StorageResult<void> truncate_fully_locked(Log& log, std::int64_t offset) REQUIRES(log_swap, log_writer);
// Removes all segments and producers, and begins a segment at `offset`. The caller has suspended the journal.
StorageResult<void> restart_at(Log& log, std::int64_t offset) REQUIRES(log_swap, log_writer, log_flusher);

}  // namespace barnabas::storage
