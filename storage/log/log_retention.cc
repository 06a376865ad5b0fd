#include "storage/log/log_retention.h"

#include <algorithm>

#include "common/logging.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_truncation.h"
#include "storage/log/removed_segments.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

const Logger retention_logger("storage.Log");

// Returns how many of the oldest segments can be deleted. Stops at the first one to keep and at the high
// watermark.
StorageResult<std::size_t> count_deletable(const Log& log, const LogConfig& config) {
  const auto segments = log.parts().segments.copy();
  const bool copies = config.copies_segments();
  const std::int64_t most_ms = copies ? config.local_retention_ms : config.retention_ms;
  const std::int64_t most_bytes = copies ? config.local_retention_bytes : config.retention_bytes;
  const std::int64_t now = log.clock().wall_ms() + log.clock().skipped_ms(most_ms);
  // Without a copy, a segment goes only after the older ones in the object store.
  const bool deletes = copies || (config.cleanup_delete && !log.tiering().has_remote_part());
  const bool by_time = deletes && most_ms >= 0;
  const bool by_size = deletes && most_bytes >= 0;
  std::int64_t excess = by_size ? log.size_bytes() - most_bytes : -1;
  const std::optional<Damage> known = log.damage();
  std::size_t count = 0, dated = 0;
  for (; count < segments.size(); ++count) {
    const Segment& segment = *segments[count];
    const bool active = count + 1 == segments.size();
    const std::int64_t end = active ? log.log_end_offset() : segments[count + 1]->base_offset();
    if (log.high_watermark() < end || (active && segment.size() == 0)) break;
    if (copies && !active && end > std::max(log.tiering().copied_end(), log.local_start_offset())) break;
    // As in Kafka, DeleteRecords leaves the active segment, but not on a full disk.
    bool goes = ((!active || log.lacks_space()) && end <= log.local_start_offset()) ||
                (by_size && excess >= segment.size());
    const auto is_expired = [&](const Segment& one) -> IoResult<bool> {
      auto newest = one.newest_ms();
      // A damaged time index must not delete records.
      if (newest && now - *newest > most_ms) newest = one.verified_newest_ms();
      // One timestamp in the future must not keep all later segments on the disk.
      if (copies && newest && *newest > now) newest = one.files().modified_ms();
      return newest ? IoResult<bool>(now - *newest > most_ms) : std::unexpected(newest.error());
    };
    // The age of damaged and lost records is unknown. They are not younger than the next intact ones.
    const auto has_damage = [&](std::size_t index) {
      return index + 1 < segments.size() && known && !known->copying && known->from < known->to &&
             segments[index]->base_offset() < known->to && known->from < segments[index + 1]->base_offset();
    };
    const auto is_hollow = [&](std::size_t index) {
      return index + 1 < segments.size() &&
             segments[index]->size() <= std::int64_t{records::kBatchHeaderBytes};
    };
    for (dated = std::max(dated, count); by_time && (has_damage(dated) || is_hollow(dated));) ++dated;
    if (!goes && by_time) {
      auto expired = is_expired(*segments[dated]);
      if (expired && !*expired && dated > count && !has_damage(count)) expired = is_expired(segment);
      if (!expired) return log.parts().folder.io_failure(expired.error());
      goes = *expired;
    }
    if (!goes) break;
    // Counts for every reason of deletion.
    excess -= segment.size();
  }
  return count;
}

}  // namespace

StorageResult<std::size_t> enforce_retention(Log& log) {
  log.tiering().drop_unwanted_remote_part();
  if (auto done = notice_removed_segments(log); !done) return std::unexpected(done.error());
  const MutexLock swap(log.parts().locks.swap());
  // The first count may read much, and the inventory is synced. Appends do not wait for these steps.
  auto deletable = log.parts().folder.is_closed() || log.is_offline() ? StorageResult<std::size_t>(1)
                                                                      : count_deletable(log, *log.config());
  if (!deletable || *deletable == 0) return deletable;
  std::vector<SegmentPtr> removed;
  {
    const MutexLock writer(log.parts().locks.writer());
    if (auto done = log.parts().folder.check_open(); !done) return std::unexpected(done.error());
    const auto settings = log.config();
    deletable = count_deletable(log, *settings);
    if (!deletable || *deletable == 0) return deletable;
    const auto& segments = log.parts().segments.for_writer();
    if (*deletable == segments.size()) {
      auto rolled = roll_to(log, log.log_end_offset());
      const auto is_full = [&rolled] { return !rolled && rolled.error().code == StorageErrorCode::kNoSpace; };
      if (is_full() && *deletable == 1 && !settings->is_tiered && !log.parts().journal.may_have_records()) {
        // The indexes of deleted records are not needed, so the roll can use their disk space.
        advance_log_start(log, log.log_end_offset());
        segments.back()->reset_indexes();
        segments.back()->set_offsets_sum(std::nullopt);
        rolled = roll_to(log, log.log_end_offset());
      }
      if (!rolled && (!is_full() || *deletable == 1)) return std::unexpected(rolled.error());
      // The segment that was active must be copied first. Without space for a roll, the others go first.
      if ((!rolled || settings->copies_segments()) && --*deletable == 0) return deletable;
    }
    removed.assign(segments.begin(), segments.begin() + static_cast<std::ptrdiff_t>(*deletable));
    const std::int64_t start = segments[*deletable]->base_offset();
    retention_logger.info("Deleting ", *deletable, settings->is_tiered ? " local" : "", " segments of ",
                          log.partition(), " up to offset ", start);
    if (settings->copies_segments() || log.tiering().has_remote_part()) {
      // The producer snapshot and the epochs must be on disk before the records that they stand for go.
      if (auto done = log.flush_to(start); !done) return std::unexpected(done.error());
      const MutexLock state(log.parts().locks.state());
      log.parts().offsets.advance_local_start(start);
    } else {
      advance_log_start(log, start);
    }
  }
  if (auto done = log.parts().inventory.refresh(); !done) return std::unexpected(done.error());
  {
    const MutexLock writer(log.parts().locks.writer());
    if (auto done = log.parts().segments.remove(removed, *log.config()); !done)
      return std::unexpected(done.error());
  }
  // A power loss can tear the next inventory. Nothing would then show that a segment which returns is
  // deleted.
  if (auto done = log.sync_metadata(); !done) return std::unexpected(done.error());
  return deletable;
}

}  // namespace barnabas::storage
