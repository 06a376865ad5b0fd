#include "storage/log/log_timestamps.h"

#include <algorithm>
#include <cerrno>

#include "common/contains.h"
#include "common/strings/text.h"
#include "records/record.h"
#include "storage/log/log_parts.h"
#include "storage/log/remote_tier.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

IoResult<std::optional<TimestampOffset>> search_batch(const Segment& segment, std::int64_t position,
                                                      std::int64_t end, std::int64_t timestamp,
                                                      std::int64_t start_offset) {
  auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  BatchScanner scanner(**file, position, end, BatchScanner::Depth::kWhole, records::kBatchHeaderBytes);
  const auto outcome = scanner.next();
  if (!outcome) return std::unexpected(outcome.error());
  if (*outcome != ScanOutcome::kBatch)
    return std::unexpected(IoError{EBADMSG, "no batch where the index says in " + segment.path(".log")});
  return first_record_since(scanner.batch(), timestamp, start_offset);
}

IoResult<std::optional<TimestampOffset>> search_segment(const Segment& segment, std::int64_t timestamp,
                                                        std::int64_t start_offset) {
  const auto before = segment.offset_before_timestamp(timestamp);
  if (!before) return std::unexpected(before.error());
  const std::int64_t end = segment.size();
  auto batch = segment.find(std::max(*before, start_offset), end);
  for (;;) {
    if (!batch) return std::unexpected(batch.error());
    if (!*batch) return std::nullopt;
    if ((*batch)->max_timestamp >= timestamp) {
      auto record = search_batch(segment, (*batch)->position, end, timestamp, start_offset);
      if (!record || *record) return record;
    }
    batch = segment.batch_at((*batch)->position + (*batch)->size, end);
  }
}

// No checksum covers the leader epoch of a batch.
TimestampOffset with_known_epoch(const Log& log, TimestampOffset record) {
  if (record.leader_epoch != -1)
    record.leader_epoch = log.epoch_of(record.offset).value_or(record.leader_epoch);
  return record;
}

// After a compaction, another segment has its remaining records.
bool has_left_log(const Log& log, const SegmentPtr& segment) {
  return !contains(log.parts().segments.copy(), segment);
}

StorageResult<std::optional<TimestampOffset>> search_local(const Log& log, std::int64_t timestamp) {
  if (log.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log.partition().to_string());
  const std::uint32_t renames = log.parts().folder.renames();
  for (const SegmentPtr& segment : log.parts().segments.copy()) {
    const auto largest = segment->largest_timestamp();
    auto record = largest ? IoResult<std::optional<TimestampOffset>>(std::nullopt)
                          : IoResult<std::optional<TimestampOffset>>(std::unexpected(largest.error()));
    if (largest && largest->timestamp >= timestamp)
      record = search_segment(*segment, timestamp, log.local_start_offset());
    if (!record && has_left_log(log, segment)) return search_local(log, timestamp);
    if (!record && segment->files().are_deleted()) continue;
    if (!record && record.error().code == EBADMSG)
      return fail(StorageErrorCode::kCorruptRecord, record.error().to_string());
    if (!record && log.parts().folder.moved_since(renames, record.error()))
      return search_local(log, timestamp);
    if (!record) return log.parts().folder.io_failure(record.error());
    if (*record) return with_known_epoch(log, **record);
  }
  return std::nullopt;
}

// An emptied batch keeps its largest timestamp, so the indexes only give an upper bound.
StorageResult<std::optional<TimestampOffset>> newest_record_up_to(const Log& log, std::int64_t high) {
  std::optional<TimestampOffset> newest;
  for (std::int64_t low = 0; low <= high;) {
    const std::int64_t middle = low + (high - low) / 2;
    auto found = search_local(log, middle);
    if (!found) return found;
    if (*found) newest = *found;
    if (*found && newest->timestamp >= high) break;
    if (*found)
      low = newest->timestamp + 1;
    else
      high = middle - 1;
  }
  return newest;
}

}  // namespace

std::optional<TimestampOffset> first_record_since(const records::BatchView& batch, std::int64_t timestamp,
                                                  std::int64_t start_offset) {
  // Records of any size are read, since the log accepted them. Only their offsets and timestamps are needed.
  constexpr records::RecordLimits kOutlines{
      .max_batch_bytes = INT32_MAX, .max_record_bytes = INT32_MAX, .held_record_bytes = std::size_t{1} << 20};
  records::BatchRecords walk(batch, kOutlines);
  while (walk.next() != nullptr)
    if (walk.timestamp() >= timestamp && walk.offset() >= start_offset)
      return TimestampOffset{walk.timestamp(), walk.offset(), batch.leader_epoch()};
  return std::nullopt;
}

StorageResult<std::optional<TimestampOffset>> offset_for_timestamp(const Log& log, std::int64_t timestamp) {
  // In this order, no segment is missed that retention deletes meanwhile.
  auto local = search_local(log, timestamp);
  // The first record after the damage is the answer only if no damaged one is.
  if (const auto known = log.is_damaged() ? log.damage() : std::nullopt;
      known && local && known->from < known->to &&
      (*local ? (*local)->offset >= known->from && (*local)->offset <= known->to
              : known->to >= log.log_end_offset()))
    local =
        fail(StorageErrorCode::kDamaged, concat("records of that time may be damaged in ", log.partition()));
  if (log.environment().remote == nullptr || !log.tiering().has_remote_part()) return local;
  auto remote = log.environment().remote->search(log, timestamp);
  return !remote || *remote ? remote : local;
}

StorageResult<std::optional<TimestampOffset>> offset_of_max_timestamp(const Log& log) {
  if (log.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log.partition().to_string());
  const std::uint32_t renames = log.parts().folder.renames();
  SegmentPtr best;
  TimestampMark mark;
  for (const SegmentPtr& segment : log.parts().segments.copy()) {
    const auto largest = segment->largest_timestamp();
    if (!largest && has_left_log(log, segment)) return offset_of_max_timestamp(log);
    if (!largest && segment->files().are_deleted()) continue;
    if (!largest && log.parts().folder.moved_since(renames, largest.error()))
      return offset_of_max_timestamp(log);
    if (!largest) return log.parts().folder.io_failure(largest.error());
    if (largest->timestamp > mark.timestamp) {
      mark = *largest;
      best = segment;
    }
  }
  if (!best) return std::nullopt;
  const std::int64_t end = best->size();
  const auto batch = best->find(mark.offset, end);
  if (!batch && (has_left_log(log, best) || log.parts().folder.moved_since(renames, batch.error())))
    return offset_of_max_timestamp(log);
  if (!batch) return log.parts().folder.io_failure(batch.error());
  if (!*batch) return newest_record_up_to(log, mark.timestamp);
  auto record = search_batch(*best, (*batch)->position, end, (*batch)->max_timestamp, 0);
  if (!record && (has_left_log(log, best) || log.parts().folder.moved_since(renames, record.error())))
    return offset_of_max_timestamp(log);
  if (!record) return log.parts().folder.io_failure(record.error());
  if (!*record) return newest_record_up_to(log, mark.timestamp);
  return with_known_epoch(log, **record);
}

// Entries that expired before this process started have left no trace, except for the age of the log.
bool may_have_expired(const Log& log, std::int64_t producer_id) {
  {
    const MutexLock lock(log.parts().locks.state());
    if (producer_id <= log.parts().producers.state().highest_expired()) return true;
  }
  if (log.log_end_offset() == 0) return false;
  // Unlike a deletion, compaction and tiering keep the entries of the records that they remove.
  if (log.log_start_offset() > 0) return true;
  const auto oldest = search_local(log, 0);
  const auto segments = log.parts().segments.copy();
  if (!oldest || segments.empty()) return true;
  const std::int64_t since_ms =
      *oldest ? (*oldest)->timestamp : segments.front()->files().modified_ms().value_or(0);
  return log.environment().clock.wall_ms() - since_ms >= log.environment().producer_expiration_ms;
}

}  // namespace barnabas::storage
