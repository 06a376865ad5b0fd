// A log's inventory, and the search for damage.
#include <algorithm>
#include <array>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "storage/damage/inventory.h"
#include "storage/damage/log_repair.h"
#include "storage/damage/segment_check.h"
#include "storage/log.h"
#include "storage/segment.h"

namespace barnabas::storage {
namespace {

const Logger damage_logger("storage.Log");

// Checks about `max_bytes` from `offset` on, or the whole segment if there is damage among them.
IoResult<SegmentFindings> check_from(const Segment& segment, const FileRange& whole, std::int64_t offset,
                                     const LeaderEpochCache& epochs, std::int64_t max_bytes) {
  const std::string name = concat(offset_name(segment.base_offset()), ".log");
  const auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  // An index entry leads near the offset. Reading from there also checks the headers that a look-up passes.
  FileRange part = whole;
  part.position = std::min(segment.position_before(offset).value_or(0), whole.end_position);
  const auto first = segment.find(offset, whole.end_position);
  const std::int64_t lead = first && *first ? (*first)->position - part.position : whole.end_position;
  const auto findings = check_segment(**file, name, part, epochs, std::max(max_bytes, lead + 1));
  return findings && findings->damage ? check_segment(**file, name, whole, epochs) : findings;
}

// Compares the offsets of a closed segment with its sum, or gives it one. `last` are the findings of the
// check's last step, which has the sum only if it began at the first batch.
IoResult<SegmentFindings> check_offsets(Segment& segment, const FileRange& whole,
                                        const SegmentFindings& last) {
  const auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  const std::string name = concat(offset_name(segment.base_offset()), ".log");
  auto findings = last.offsets_sum ? last : check_segment(**file, name, whole, {});
  if (!findings) return findings;
  if (!segment.offsets_sum()) segment.set_offsets_sum(findings->offsets_sum);
  findings->compare_offsets(segment.offsets_sum(), segment.base_offset());
  return findings;
}

}  // namespace

StorageResult<void> Log::store_inventory() {
  const MutexLock swap(swap_);
  return closed_ ? StorageResult<void>() : refresh_inventory();
}

StorageResult<void> Log::refresh_inventory() {
  if (is_offline()) return fail(StorageErrorCode::kDirectoryOffline, partition_.to_string());
  {
    const MutexLock state(state_);
    if (!inventory_.take_if_outdated({local_start_offset(), recovery_point(), remote_start()})) return {};
  }
  return write_inventory(INT64_MAX, {}, false);
}

StorageResult<void> Log::unlist_from(std::int64_t offset) {
  return inventory_.listed().end > offset ? write_inventory(offset, {}, true) : StorageResult<void>();
}

StorageResult<void> Log::write_inventory(std::int64_t end, std::span<const SegmentPtr> without, bool sync) {
  Inventory inventory;
  inventory.is_whole = without.empty();
  std::vector<SegmentPtr> segments;
  {
    const MutexLock state(state_);
    inventory.topic_id = topic_id_;
    inventory.end = std::min(end, recovery_point());
    inventory.start = local_start_offset();
    inventory.remote_start = remote_start();
    inventory.epochs_crc = inventory.crc_of(epochs_);
    inventory.damage = damage_;
    segments = segments_;
  }
  // A power loss can tear a write in place. Until the next checkpoint, no other file may tell where the log
  // starts, or that its gaps are no losses. A closed log has had that checkpoint.
  const std::int64_t first_base = segments.empty() ? 0 : segments.front()->base_offset();
  sync |= !closed_ && ((log_start_offset() > 0 && log_start_offset() != first_base) ||
                       (segments.size() > 1 && config()->cleanup_compact));
  for (std::size_t i = 0; i < segments.size() && inventory.start < inventory.end; ++i) {
    const Segment& segment = *segments[i];
    const std::int64_t next = i + 1 < segments.size() ? segments[i + 1]->base_offset() : INT64_MAX;
    if (segment.base_offset() >= inventory.end) break;
    if (next <= inventory.start || std::ranges::count(without, segments[i]) > 0) continue;
    const auto aborted = segment.aborted();
    if (!aborted) return io_failure(aborted.error());
    // A recovered segment is not durable until its indexes are, but its records were synced before later
    // ones.
    const bool is_final = next < inventory.end || (next == inventory.end && segment.is_durable());
    inventory.segments.push_back({segment.base_offset(), is_final ? segment.size() : -1,
                                  inventory.crc_of(*aborted),
                                  is_final ? segment.offsets_sum() : std::nullopt});
  }
  FileSystem& files = environment_.files;
  for (const std::int64_t offset :
       {inventory.segments.empty() ? 0 : inventory.segments.back().base_offset, inventory.end}) {
    if (offset == 0) continue;
    std::array<std::uint8_t, 6> head{};
    const auto file = files.open(concat(directory(), '/', offset_name(offset), ".snapshot"), OpenMode::kRead);
    if (file && (*file)->read_at(0, head)) inventory.snapshots[offset] = snapshot_crc(head);
  }
  const auto done = inventory_.write(files, directory(), inventory, sync);
  return done ? StorageResult<void>() : io_failure(done.error());
}

std::optional<Damage> Log::damage() const {
  const MutexLock state(state_);
  return damage_;
}

void Log::set_damage(std::optional<Damage> damage) {
  if (!damage) lost_no_abort_ = false;
  const MutexLock state(state_);
  if (damage == damage_) return;
  is_damaged_ = damage && !damage->is_cut;
  damage_ = std::move(damage);
  report_change();
}

void Log::note_damage(const Damage& found) {
  std::optional<Damage> known = damage();
  const std::optional<Damage> before = known;
  add_damage(known, found);
  if (known != before && found.removed_bytes > 0)
    damage_logger.warn("The log of ", partition_, " lacks its oldest records: ", found.cause);
  else if (known != before)
    damage_logger.error("The log of ", partition_, " is damaged at offset ", found.from, ": ", found.cause);
  set_damage(std::move(known));
}

void Log::suspect(std::int64_t offset) const {
  if (environment_.on_suspicion && (!is_damaged() || lacks_only_oldest(*this)))
    environment_.on_suspicion(partition_, offset);
}

StorageResult<Log::Checked> Log::check(std::int64_t offset, std::int64_t max_bytes) {
  if (auto done = LogRepair(*this).notice_removed_segments(offset); !done)
    return std::unexpected(done.error());
  // Keeps truncations and compactions away, whose work would look like damage.
  const MutexLock swap(swap_);
  CleaningView view;
  LeaderEpochCache epochs;
  std::int64_t size = 0;
  std::size_t index = 0;
  {
    const MutexLock state(state_);
    if (closed_ || is_offline()) return fail(StorageErrorCode::kClosed, partition_.to_string());
    view = {segments_, cuts_, local_start_offset(), log_end_offset()};
    offset = std::max(offset, view.log_start_offset);
    if (segments_.empty() || offset >= view.log_end_offset) return Checked{view.log_end_offset, 0};
    index = view.index_of(offset);
    size = segments_[index]->size();
    epochs = epochs_;
  }
  Segment& segment = *view.segments[index];
  const FileRange whole{0, size, segment.base_offset(), view.end_of(index)};
  auto findings = check_from(segment, whole, offset, epochs, max_bytes);
  if (findings && findings->next_offset >= whole.end_offset) findings->is_complete = true;
  // Only a compacted log has gaps, and is worth a second reading.
  if (findings && findings->is_complete && !findings->damage && index + 1 < view.segments.size() &&
      config()->cleanup_compact) {
    if (!segment.offsets_sum()) inventory_.note_news();
    findings = check_offsets(segment, whole, *findings);
  }
  if (!findings && findings.error().is_too_many_files()) return io_failure(findings.error());
  if (!findings) {
    // An unreadable segment counts as damage of this log. The log directory stays online.
    if (findings.error().is_not_found()) (void)segment.create_file();
    findings = SegmentFindings{Damage{whole.offset, whole.end_offset, findings.error().to_string()}};
  }
  if (findings->damage) {
    keep_inside(*findings->damage, whole.end_offset - 1);
    note_damage(*findings->damage);
    const auto stored = write_inventory(INT64_MAX, {}, true);
    if (environment_.on_damage) environment_.on_damage(partition_);
    if (!stored) return std::unexpected(stored.error());
  } else if (findings->is_complete) {
    if (auto done = repair_indexes(view.segments[index]); !done) return std::unexpected(done.error());
  }
  return Checked{findings->is_complete ? whole.end_offset : findings->next_offset, findings->bytes};
}

StorageResult<void> Log::repair_indexes(const SegmentPtr& segment) {
  const auto sound = segment->has_sound_indexes();
  if (!sound) return fail(StorageErrorCode::kInvalidFile, sound.error().to_string());
  if (*sound) return {};
  damage_logger.warn("Rebuilding the damaged indexes of ", segment->path(".log"));
  {
    const MutexLock writer(writer_);
    if (segment == segments_for_writer().back())
      if (auto done = roll_to(log_end_offset()); !done) return done;
  }
  if (auto done = segment->rebuild_indexes(); !done) return io_failure(done.error());
  return {};
}

}  // namespace barnabas::storage
