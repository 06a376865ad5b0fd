// Look-ups by time. Any thread.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/log.h"

namespace barnabas::storage {

// The first record of a whole batch that has at least this timestamp and this offset.
std::optional<TimestampOffset> first_record_since(const records::BatchView& batch, std::int64_t timestamp,
                                                  std::int64_t start_offset);
// The first record with a timestamp of at least `timestamp`; nullopt if there is none. May wait for the
// object store, except under CachedReadsOnly.
StorageResult<std::optional<TimestampOffset>> offset_for_timestamp(const Log& log, std::int64_t timestamp);
// The first record with the largest timestamp; nullopt in a log without timestamps.
StorageResult<std::optional<TimestampOffset>> offset_of_max_timestamp(const Log& log);
// For a producer without an entry: whether it may have had one that has expired. Reads the oldest record.
bool may_have_expired(const Log& log, std::int64_t producer_id);

}  // namespace barnabas::storage
