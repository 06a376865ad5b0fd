// A log's inventory, the search for damage, and its two remedies: cut it off, or give up the lost records.
#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "storage/damage/inventory.h"
#include "storage/damage/salvage.h"
#include "storage/damage/segment_check.h"
#include "storage/log.h"
#include "storage/segment.h"

namespace barnabas::storage {
namespace {

const Logger damage_logger("storage.Log");

// The ending of segments that a repair has cut off.
constexpr std::string_view kCutSuffix = ".cut";
// One line: the first offset, the offset after the last one, and the cause.
constexpr std::string_view kLossName = "barnabas.lost";

// The offset after the segment at `index`.
std::int64_t end_of_segment(const CleaningView& view, std::size_t index) {
  return index + 1 < view.segments.size() ? view.segments[index + 1]->base_offset() : view.log_end_offset;
}

std::size_t segment_index_of(const CleaningView& view, std::int64_t offset) {
  const auto above = std::ranges::upper_bound(view.segments, offset, {}, &Segment::base_offset);
  return static_cast<std::size_t>(std::max<std::ptrdiff_t>(above - view.segments.begin() - 1, 0));
}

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
  const bool has_news = has_unlisted_segments_.exchange(false);
  if (!has_news && listed_start_ == local_start_offset() && listed_end_ == recovery_point()) {
    const MutexLock state(state_);
    if (listed_remote_start_ == remote_start()) return {};
  }
  return write_inventory(INT64_MAX, {}, false);
}

StorageResult<void> Log::unlist_from(std::int64_t offset) {
  return listed_end_ > offset ? write_inventory(offset, {}, true) : StorageResult<void>();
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
  for (std::size_t i = 0; i < segments.size() && inventory.start < inventory.end; ++i) {
    const Segment& segment = *segments[i];
    const std::int64_t next = i + 1 < segments.size() ? segments[i + 1]->base_offset() : INT64_MAX;
    if (segment.base_offset() >= inventory.end) break;
    if (next <= inventory.start || std::ranges::count(without, segments[i]) > 0) continue;
    const auto aborted = segment.aborted();
    if (!aborted) return io_failure(aborted.error());
    const bool is_final = next <= inventory.end && segment.is_durable();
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
  // A power loss must not bring back deleted records, nor hide damage.
  sync |= inventory.start != listed_start_ || inventory.remote_start != listed_remote_start_ ||
          inventory.damage.has_value();
  auto done = inventory.write(files, directory(), sync);
  if (done) {
    listed_start_ = inventory.start;
    listed_remote_start_ = inventory.remote_start;
    listed_end_ = inventory.is_whole ? inventory.end : INT64_MAX;
    return {};
  }
  if (!done.error().is_no_space()) return io_failure(done.error());
  // Records must be deletable on a full disk. Without the file, the log is as safe as one of Apache Kafka.
  listed_end_ = INT64_MAX;
  done = files.remove_file(join_path(directory(), kInventoryName));
  if (done && sync) done = files.sync_directory(directory());
  if (!done && !done.error().is_not_found()) return io_failure(done.error());
  return {};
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
  if (known != before)
    damage_logger.error("The log of ", partition_, " is damaged at offset ", found.from, ": ", found.cause);
  set_damage(std::move(known));
}

void Log::suspect(std::int64_t offset) const {
  if (environment_.on_suspicion && !is_damaged()) environment_.on_suspicion(partition_, offset);
}

StorageResult<Log::Checked> Log::check(std::int64_t offset, std::int64_t max_bytes) {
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
    index = segment_index_of(view, offset);
    size = segments_[index]->size();
    epochs = epochs_;
  }
  Segment& segment = *view.segments[index];
  const FileRange whole{0, size, segment.base_offset(), end_of_segment(view, index)};
  auto findings = check_from(segment, whole, offset, epochs, max_bytes);
  if (findings && findings->next_offset >= whole.end_offset) findings->is_complete = true;
  // Only a compacted log has gaps, and is worth a second reading.
  if (findings && findings->is_complete && !findings->damage && index + 1 < view.segments.size() &&
      config()->cleanup_compact) {
    if (!segment.offsets_sum()) has_unlisted_segments_ = true;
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

std::int64_t Log::end_after_cut() const {
  const std::optional<Damage> known = damage();
  const CleaningView view = cleaning_view();
  if (!known || known->is_cut || view.segments.empty()) return view.log_end_offset;
  // In a compacted log, the leader may have removed the tombstones of older records that would stay here.
  return view.segments[config()->cleanup_compact ? 0 : segment_index_of(view, known->from)]->base_offset();
}

StorageResult<void> Log::cut_damage() {
  const MutexLock swap(swap_);
  const MutexLock writer(writer_);
  if (auto done = check_open(); !done) return done;
  const std::optional<Damage> known = damage();
  if (!known || known->is_cut) return {};
  if (auto done = leave_journal(); !done) return done;
  const CleaningView view = cleaning_view();
  const std::int64_t offset = end_after_cut();
  const std::size_t first = segment_index_of(view, offset);
  Damage cut = *known;
  cut.committed_end = std::max(cut.committed_end, high_watermark());
  // Keeps all readers away meanwhile.
  set_damage(Damage{std::min(offset, cut.from), view.log_end_offset, cut.cause, false, cut.last_from,
                    cut.committed_end});
  if (auto done = write_inventory(offset, {}, true); !done) return done;
  // The leader may turn out to be damaged elsewhere, so the segments stay for now if there is room.
  const auto space = environment_.files.disk_space(directory());
  const bool has_room = space && space->usable_bytes > 2 * size_bytes();
  for (std::size_t i = view.segments.size(); has_room && i-- > first;) {
    Segment& segment = *view.segments[i];
    if (segment.size() == 0) continue;
    const std::int64_t bytes = segment.size();
    if (auto done = segment.move_records_to(segment.path(kCutSuffix)); !done)
      return fatal_failure(done.error());
    size_bytes_.fetch_sub(bytes, std::memory_order_relaxed);
  }
  if (auto done = truncate_locked(offset); !done) return done;
  {
    // After a power loss, the damaged records must not return to a log that counts as cut.
    const MutexLock flusher(flusher_);
    // The replica then starts from the object store, which knows the open transactions.
    if (first == 0 && has_remote_part() && last_snapshot_offset_ < offset)
      if (auto done = restart_at(log_start_offset()); !done) return done;
    names_unsynced_.store(true);
    if (auto done = flush_locked(Extent::kActiveIndexes); !done) return done;
  }
  cut.is_cut = true;
  cut.cut_at = offset;
  set_damage(std::move(cut));
  return write_inventory(INT64_MAX, {}, true);
}

StorageResult<bool> Log::give_up_damage(std::int64_t offset) {
  const std::optional<Damage> known = damage();
  if (!known) return true;
  // Only closed segments can be replaced.
  if (const auto all = copy_segments();
      !all.empty() && all.back()->base_offset() < std::max(known->to, known->from + 1))
    if (const auto rolled = roll(); !rolled) return std::unexpected(rolled.error());
  CleaningView view = cleaning_view();
  LeaderEpochCache known_epochs;
  for (const EpochEntry& entry : epochs()) known_epochs.assign(entry.epoch, entry.start_offset);
  std::map<std::int64_t, ProducerEntry> unended;
  for (std::size_t i = segment_index_of(view, known->from); i + 1 < view.segments.size(); ++i) {
    if (view.segments[i]->base_offset() >= std::max(known->to, known->from + 1)) break;
    const std::int64_t end = end_of_segment(view, i);
    // Bytes that were inserted while the broker ran have pushed intact batches beyond the known size.
    const auto info = environment_.files.info(view.segments[i]->path(".log"));
    const std::int64_t bytes = std::max(view.segments[i]->size(), info ? info->size : 0);
    SalvagePlan plan{
        view.segments[i], {0, bytes, view.segments[i]->base_offset(), end}, end, end, known_epochs};
    if (has_remote_part()) plan.split_offset = view.log_start_offset;
    for (const ProducerEntry& entry : open_in_copies(plan.range.offset)) unended[entry.producer_id] = entry;
    plan.unended = &unended;
    const auto unended_before = unended;
    plan.lost_no_abort = lost_no_abort_;
    const auto replaced = salvage_segment(*this, environment_, view, plan);
    if (!replaced || !*replaced) return replaced;
    if (auto done = add_to_snapshot(plan.range.offset, unended_before); !done)
      return std::unexpected(done.error());
    const CleaningView now = cleaning_view();
    if (now.cuts != view.cuts || now.segments.front()->base_offset() != view.segments.front()->base_offset())
      return false;
    view = now;
  }
  const MutexLock swap(swap_);
  if (closed_ || damage() != known) return false;
  if (has_remote_part())
    if (auto done = store_first_snapshot(); !done) return std::unexpected(done.error());
  note_cut(known->from);  // compaction looks at these segments again
  std::optional<Damage> rest;
  if (offset > known->from) rest = Damage{known->from, std::min(offset, known->to), known->cause};
  set_damage(std::move(rest));
  if (auto done = write_inventory(INT64_MAX, {}, true); !done) return std::unexpected(done.error());
  return true;
}

StorageResult<std::optional<Damage>> Log::find_fillers(std::int64_t from, std::int64_t to) const {
  const MutexLock swap(swap_);
  const CleaningView view = cleaning_view();
  std::optional<Damage> fillers;
  for (std::size_t i = segment_index_of(view, from); i < view.segments.size(); ++i) {
    const Segment& segment = *view.segments[i];
    if (segment.base_offset() >= to) break;
    const auto file = segment.file();
    if (!file) return io_failure(file.error());
    BatchScanner scanner(**file, 0, segment.size(), BatchScanner::Depth::kHeaders, 64 << 10);
    for (auto outcome = scanner.next(); !outcome || *outcome == ScanOutcome::kBatch;
         outcome = scanner.next()) {
      if (!outcome) return io_failure(outcome.error());
      const records::BatchView& batch = scanner.batch();
      if (is_filler(batch) && batch.next_offset() > from && batch.base_offset() < to)
        add_damage(fillers, {batch.base_offset(), batch.next_offset(), "records were lost earlier"});
    }
  }
  return fillers;
}

std::optional<Damage> Log::loss() const {
  const auto content = read_file(environment_.files, join_path(directory(), kLossName));
  if (!content) return std::nullopt;
  std::string_view line = trim(as_text(*content));
  const auto take_offset = [&line] {
    const std::string_view word = line.substr(0, line.find(' '));
    line.remove_prefix(std::min(word.size() + 1, line.size()));
    return parse_number<std::int64_t>(word);
  };
  const auto from = take_offset();
  const auto to = take_offset();
  if (!from || !to || *to <= log_start_offset()) return std::nullopt;
  return Damage{*from, *to, std::string(line)};
}

void Log::note_loss(const Damage& lost) {
  std::optional<Damage> all = loss();
  add_damage(all, {lost.from, lost.to, lost.cause});
  const std::string text = concat(all->from, ' ', all->to, ' ', all->cause, '\n');
  if (auto done = replace_file(environment_.files, join_path(directory(), kLossName), as_bytes(text)); !done)
    damage_logger.warn("Cannot note the lost offsets of ", partition_, ": ", done.error().to_string());
}

StorageResult<void> Log::end_repair(bool is_complete) {
  const MutexLock swap(swap_);
  if (const auto known = damage(); closed_ || !known || !known->is_cut) return {};
  const auto entries = environment_.files.list(directory());
  if (!entries) return io_failure(entries.error());
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.name.ends_with(kCutSuffix)) continue;
    const std::string path = join_path(directory(), entry.name);
    if (is_complete) {
      environment_.deletions.add_file(path, environment_.clock.monotonic_ms());
      continue;
    }
    if (auto done = environment_.files.rename(path, path + ".damaged"); !done)
      return io_failure(done.error());
    damage_logger.warn("Keeping ", path, ".damaged, which may have records that the other replicas lack");
  }
  set_damage(std::nullopt);
  return write_inventory(INT64_MAX, {}, true);
}

}  // namespace barnabas::storage
