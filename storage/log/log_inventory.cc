#include "storage/log/log_inventory.h"

#include <algorithm>
#include <array>

#include "storage/log/inventory.h"
#include "storage/log/log.h"
#include "storage/log/log_parts.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

StorageResult<void> LogInventory::store() {
  const MutexLock swap(log_.parts().locks.swap());
  return log_.parts().folder.is_closed() ? StorageResult<void>() : refresh();
}

StorageResult<void> LogInventory::refresh() {
  if (log_.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log_.partition().to_string());
  {
    const MutexLock state(log_.parts().locks.state());
    const Offsets now{log_.local_start_offset(), log_.recovery_point(), log_.tiering().remote_start()};
    if (!has_news_.exchange(false) && now == listed_) return {};
  }
  return write(INT64_MAX, {}, false);
}

std::int64_t LogInventory::stored_log_start() const {
  return std::min(stored_log_start_.load(), log_.log_start_offset());
}

bool LogInventory::is_start_stored() const {
  return stored_log_start_ >= log_.log_start_offset();
}

StorageResult<void> LogInventory::unlist_from(std::int64_t offset) {
  return listed().end > offset ? write(offset, {}, true) : StorageResult<void>();
}

StorageResult<void> LogInventory::write(std::int64_t end, std::span<const SegmentPtr> without, bool sync) {
  Inventory inventory;
  inventory.is_whole = without.empty();
  std::vector<SegmentPtr> segments;
  {
    const MutexLock state(log_.parts().locks.state());
    inventory.topic_id = log_.parts().folder.topic_id_locked();
    inventory.end = std::min(end, log_.recovery_point());
    inventory.start = log_.local_start_offset();
    inventory.remote_start = log_.tiering().remote_start();
    inventory.epochs_crc = inventory.crc_of(log_.parts().epochs.cache());
    inventory.damage = log_.parts().health.damage_locked();
    segments = log_.parts().segments.all();
  }
  // A power loss can tear a write in place. Until the next checkpoint, no other file may tell where the log
  // starts, or that its gaps are no losses. A closed log has had that checkpoint. The name of the first
  // segment tells the start only without tiering, which a start may take from old settings.
  const std::int64_t first_base = segments.empty() ? 0 : segments.front()->base_offset();
  const bool is_start_named =
      log_.log_start_offset() == first_base && !inventory.remote_start && log_.remote_tier() == nullptr;
  sync |= !log_.parts().folder.is_closed() && ((inventory.start > 0 && !is_start_named) ||
                                               (segments.size() > 1 && log_.config()->cleanup_compact));
  for (std::size_t i = 0; i < segments.size() && inventory.start < inventory.end; ++i) {
    const Segment& segment = *segments[i];
    const std::int64_t next = i + 1 < segments.size() ? segments[i + 1]->base_offset() : INT64_MAX;
    if (segment.base_offset() >= inventory.end) break;
    if (next <= inventory.start || std::ranges::count(without, segments[i]) > 0) continue;
    const auto aborted = segment.aborted();
    if (!aborted) return log_.parts().folder.io_failure(aborted.error());
    // A recovered segment is not durable until its indexes are, but its records were synced before later
    // ones.
    const bool is_final = next < inventory.end || (next == inventory.end && segment.is_durable());
    inventory.segments.push_back({segment.base_offset(), is_final ? segment.size() : -1,
                                  inventory.crc_of(*aborted),
                                  is_final ? segment.offsets_sum() : std::nullopt});
  }
  FileSystem& files = log_.files();
  for (const std::int64_t offset :
       {inventory.segments.empty() ? 0 : inventory.segments.back().base_offset, inventory.end}) {
    if (offset == 0) continue;
    std::array<std::uint8_t, 6> head{};
    const auto file = files.open(snapshot_path(log_.directory(), offset), OpenMode::kRead);
    if (file && (*file)->read_at(0, head)) inventory.snapshots[offset] = snapshot_crc(head);
  }
  return write_file(files, log_.directory(), inventory, sync);
}

StorageResult<void> LogInventory::write_file(FileSystem& files, const std::string& directory,
                                             const Inventory& inventory, bool sync) {
  sync |= inventory.start != listed_.start || inventory.remote_start != listed_.remote_start ||
          inventory.damage.has_value();
  // After a torn write, a start would take the higher offset from the checkpoint, and delete records.
  highest_start_ = std::max(highest_start_, listed_.start);
  sync |= inventory.start < highest_start_;
  auto done = inventory.write(files, directory, sync || is_missing_);
  if (done) {
    assume({inventory.start, inventory.is_whole ? inventory.end : INT64_MAX, inventory.remote_start});
    is_missing_ = false;
    return {};
  }
  if (!done.error().is_no_space()) return log_.parts().folder.io_failure(done.error());
  // Records must be deletable on a full disk.
  listed_.end = INT64_MAX;
  if (auto synced = do_without(); !synced) return synced;
  done = files.remove_file(join_path(directory, kInventoryName));
  if (done && sync) done = files.sync_directory(directory);
  return done || done.error().is_not_found() ? StorageResult<void>()
                                             : log_.parts().folder.io_failure(done.error());
}

StorageResult<void> LogInventory::do_without() {
  is_missing_ = true;
  // This includes the active segment, because a roll may have passed its check already.
  for (const SegmentPtr& segment : log_.parts().segments.copy())
    if (!segment->is_durable())
      if (auto done = segment->files().sync_log(); !done)
        return log_.parts().folder.sync_failure(done.error());
  const auto done = log_.files().sync_directory(log_.directory());
  return done ? StorageResult<void>() : log_.parts().folder.sync_failure(done.error());
}

StorageResult<void> LogInventory::begin() const {
  const auto file = log_.files().open(join_path(log_.directory(), kInventoryName), OpenMode::kCreate);
  if (!file) return log_.parts().folder.io_failure(file.error());
  // A power loss must not leave a new log that seems to begin with its second segment. Nor may it
  // lose the inventory: a recovery would then take a lost end of the first segment for a compaction's gap.
  const auto done = log_.files().sync_directory(log_.directory());
  return done ? StorageResult<void>() : log_.parts().folder.sync_failure(done.error());
}

}  // namespace barnabas::storage
