#include "storage/log_loader.h"

#include <algorithm>
#include <cerrno>
#include <limits>
#include <map>

#include "common/logging.h"
#include "common/text.h"
#include "storage/damage/log_repair.h"
#include "storage/damage/stored_segment.h"
#include "storage/log_recovery.h"
#include "storage/partition_metadata.h"
#include "storage/segment.h"

namespace barnabas::storage {
namespace {

const Logger loader_logger("storage.LogLoader");
constexpr std::string_view kLogSuffix = ".log", kSnapshot = ".snapshot", kEpochs = "leader-epoch-checkpoint";

bool is_index_name(std::string_view name) {
  return name.ends_with(".index") || name.ends_with(".timeindex") || name.ends_with(".txnindex");
}

std::string without_swap(const std::string& name) {
  return name.substr(0, name.size() - std::string_view(".swap").size());
}

}  // namespace

std::string LogLoader::path_of(const std::string& name) const {
  return join_path(directory_, name);
}

std::string LogLoader::name_of(std::int64_t offset, std::string_view extension) const {
  return concat(offset_name(offset), extension);
}

std::int64_t LogLoader::end_of_producers() const {
  const MutexLock state(log_.state_);
  return log_.producers_.end_offset();
}

void LogLoader::set_end_of_producers(std::int64_t offset) {
  const MutexLock state(log_.state_);
  log_.producers_.set_end_offset(offset);
}

StorageResult<void> LogLoader::remove(const std::string& name) {
  names_.erase(name);
  auto done = log_.environment_.files.remove_file(path_of(name));
  if (!done && !done.error().is_not_found()) return log_.io_failure(done.error());
  return {};
}

StorageResult<void> LogLoader::rename(const std::string& from, const std::string& to) {
  names_.erase(from);
  names_.insert(to);
  if (auto done = log_.environment_.files.rename(path_of(from), path_of(to)); !done)
    return log_.io_failure(done.error());
  log_.names_unsynced_.store(true);
  return {};
}

StorageResult<void> LogLoader::load() {
  std::size_t first = 0;  // to recover
  if (!options_.is_new) {
    for (const auto step : {&LogLoader::scan_directory, &LogLoader::read_inventory,
                            &LogLoader::finish_compaction, &LogLoader::read_topic_id, &LogLoader::read_epochs,
                            &LogLoader::restore_missing_segments, &LogLoader::open_segments})
      if (auto done = (this->*step)(); !done) return done;
  }
  end_offset_ = options_.log_start_offset;
  {
    const MutexLock writer(log_.writer_);
    const auto found = find_end();
    if (!found) return std::unexpected(found.error());
    first = *found;
  }
  if (auto done = find_damage(first); !done) return done;
  {
    const MutexLock writer(log_.writer_);
    if (first < log_.segments_for_writer().size())
      if (auto done = recover(first); !done) return done;
    if (auto done = settle_offsets(); !done) return done;
  }
  if (auto done = check_rebuilt_aborts(); !done) return done;
  return settle_inventory();
}

StorageResult<void> LogLoader::scan_directory() {
  auto entries = log_.environment_.files.list(directory_);
  if (!entries) return log_.io_failure(entries.error());
  for (const DirectoryEntry& entry : *entries)
    if (!entry.is_directory) names_.insert(entry.name);
  for (const std::string& name : std::set<std::string>(names_)) {
    // The controller deletes the snapshots of the metadata log.
    if (name.ends_with(".deleted") && !name.ends_with(".checkpoint.deleted") && name != kInventoryName)
      if (auto done = remove(name); !done) return done;
    if (const auto offset = offset_of_name(name); offset && name == name_of(*offset, kSnapshot))
      snapshots_.insert(*offset);
  }
  return {};
}

// A compaction renames its output from .cleaned to .swap and then to the plain name. .cleaned files are
// incomplete and deleted. .swap files are complete and replace their sources, unless they are damaged.
StorageResult<void> LogLoader::finish_compaction() {
  FileSystem& files = log_.environment_.files;
  // A power loss must not undo a step and keep a later one.
  const auto sync = [&]() -> StorageResult<void> {
    const auto done = files.sync_directory(directory_);
    return done ? StorageResult<void>() : log_.io_failure(done.error());
  };
  const auto remove_all = [&](const std::vector<std::string>& unwanted) -> StorageResult<void> {
    for (const std::string& name : unwanted)
      if (auto done = remove(name); !done) return done;
    return unwanted.empty() ? StorageResult<void>() : sync();
  };
  std::int64_t first_cleaned = INT64_MAX, last_base = -1;
  std::vector<std::string> cleaned, incomplete, swaps, indexes;
  for (const std::string& name : names_) {
    const auto offset = offset_of_name(name);
    if (offset && name.ends_with(kLogSuffix)) last_base = std::max(last_base, *offset);
    if (!offset || !name.ends_with(".cleaned")) continue;
    first_cleaned = std::min(first_cleaned, *offset);
    cleaned.push_back(name);
  }
  for (const std::string& name : names_) {
    const auto offset = offset_of_name(name);
    if (!offset || !name.ends_with(".swap")) continue;
    // An index may belong to a file that is lost. A segment without its .index is checked and recovered.
    const bool is_alone =
        is_index_name(without_swap(name)) && !names_.contains(name_of(*offset, ".log.swap"));
    if (is_alone && *offset < first_cleaned) indexes.push_back(name_of(*offset, ".index"));
    (is_alone || *offset >= first_cleaned ? incomplete : swaps).push_back(name);
  }
  // The .cleaned files go last, since they show that the .swap files behind them are an incomplete set.
  for (const auto* unwanted : {&indexes, &incomplete, &cleaned})
    if (auto done = remove_all(*unwanted); !done) return done;
  if (swaps.empty()) return {};
  log_.inventory_.note_news();

  std::int64_t from = INT64_MAX, to = -1;
  std::set<std::int64_t> bases;
  bool is_doubtful = false;
  for (const std::string& name : swaps) {
    if (!name.ends_with(".log.swap")) continue;
    const std::int64_t base = *offset_of_name(name);
    const auto file = files.open(path_of(name), OpenMode::kRead);
    // No checksum covers the offsets. They end before the last segment, which the cleaner leaves alone.
    const auto found = file ? examine_swap(**file, base, last_base > base ? last_base : INT64_MAX, inventory_)
                            : std::unexpected(file.error());
    if (!found) return log_.io_failure(found.error());
    is_doubtful |= found->is_doubtful;
    bases.insert(base);
    from = std::min(from, base);
    to = std::max(to, found->next_offset);
  }
  is_doubtful |= to > last_base;  // a salvage of the last segment, which is repeated
  // The first source goes first, so all are still there. The cleaner repeats its work.
  if (const std::string first = name_of(from, kLogSuffix); is_doubtful && names_.contains(first)) {
    const auto is_result = [&](const auto& one) { return one.bytes >= 0 && bases.contains(one.base_offset); };
    if (inventory_ && !log_.is_damaged() && std::erase_if(inventory_->segments, is_result) > 0) {
      inventory_->is_whole = false;
      // A power loss may have taken the transaction index of the first source.
      if (auto done = remove_all({name_of(from, ".index")}); !done) return done;
      if (auto done = inventory_->write(files, directory_, true); !done) return log_.io_failure(done.error());
    }
    if (auto done = rename(first + ".swap", first + ".cleaned"); !done) return done;
    if (auto done = sync(); !done) return done;
    return finish_compaction();
  }
  for (const std::string& name : std::set<std::string>(names_)) {
    const auto offset = offset_of_name(name);
    if (!offset || *offset < from || (*offset >= to && *offset > from)) continue;
    if (name.ends_with(kSnapshot)) snapshots_.erase(*offset);
    if (name.ends_with(kLogSuffix) || name.ends_with(kSnapshot) || is_index_name(name))
      if (auto done = remove_all({name}); !done) return done;
  }
  for (const std::string& name : swaps) {
    const bool is_dropped = is_doubtful && name.ends_with(".index.swap");
    if (auto done = is_dropped ? remove_all({name}) : rename(name, without_swap(name)); !done) return done;
  }
  return sync();
}

// Without a readable id, the log gets the one that the controller has for its name.
StorageResult<void> LogLoader::read_topic_id() {
  Uuid found;
  if (const std::string name(kPartitionMetadataName); names_.contains(name)) {
    const auto content = read_file(log_.environment_.files, path_of(name));
    if (!content) return log_.io_failure(content.error());
    const auto known = parse_partition_metadata(as_text(*content));
    if (!known) loader_logger.warn("Unreadable ", name, " of ", log_.partition_, ": ", known.error().message);
    found = known.value_or(Uuid::zero());
  }
  if (auto done = restore_topic_id(found); !done) return done;
  const MutexLock state(log_.state_);
  if (log_.topic_id_.is_zero()) log_.topic_id_ = found;
  return {};
}

StorageResult<void> LogLoader::read_epochs() {
  StorageResult<LeaderEpochCache> epochs;
  if (names_.contains(std::string(kEpochs))) {
    const auto content = read_file(log_.environment_.files, path_of(std::string(kEpochs)));
    if (!content) return log_.io_failure(content.error());
    epochs = LeaderEpochCache::parse(as_text(*content));
  }
  if (epochs && inventory_ && inventory_->crc_of(*epochs) != inventory_->epochs_crc) {
    epochs = fail(StorageErrorCode::kInvalidFile, "they differ from the inventory");
    inventory_->is_whole = false;  // it may be a copy from before a truncation
  }
  const MutexLock state(log_.state_);
  if (epochs) {
    log_.epochs_ = std::move(*epochs);
    return {};
  }
  loader_logger.warn("Rebuilding the leader epochs of ", log_.partition_, ": ", epochs.error().message);
  epochs_lost_ = log_.epochs_dirty_ = true;
  return {};
}

// Segments that an operator has put back are below the log start offset, so retention would delete them.
StorageResult<void> LogLoader::set_aside_returned(std::map<std::int64_t, std::int64_t>& sizes) {
  const std::string mark(kRemovedName);
  if (!names_.contains(mark)) return {};
  const auto text = read_file(log_.environment_.files, path_of(mark));
  if (!text) return log_.io_failure(text.error());
  const std::int64_t end = parse_number<std::int64_t>(trim(as_text(*text))).value_or(0);
  for (; sizes.size() > 1 && sizes.begin()->first < end; sizes.erase(sizes.begin())) {
    if (std::next(sizes.begin())->first > options_.log_start_offset) break;
    const std::string name = name_of(sizes.begin()->first, kLogSuffix);
    const bool is_empty = sizes.begin()->second == 0;
    if (auto done = is_empty ? remove(name) : rename(name, name + ".damaged"); !done) return done;
    if (!is_empty)
      loader_logger.warn(
          path_of(name), " was put back after the log had begun later, and now has the ending .damaged. ",
          "To serve it again, stop all replicas, give each the file under its old name, and delete ",
          kInventoryName, " and ", kRemovedName, " there");
  }
  return {};
}

StorageResult<void> LogLoader::open_segments() {
  LogEnvironment& environment = log_.environment_;
  const auto config = log_.config();
  std::map<std::int64_t, std::int64_t> sizes;  // by base offset
  for (const std::string& name : std::set<std::string>(names_)) {
    const auto base = offset_of_name(name);
    if (!base || name != name_of(*base, kLogSuffix)) continue;
    const auto info = environment.files.info(path_of(name));
    if (!info) return log_.io_failure(info.error());
    const auto is_stray =
        is_stray_segment(environment.files, directory_, inventory_, options_, *base, info->size);
    if (!is_stray) return log_.io_failure(is_stray.error());
    if (!*is_stray) {
      sizes[*base] = info->size;
      continue;
    }
    loader_logger.warn("Removing segment ", *base, " of ", log_.partition_, ", which is not part of the log");
    if (auto done = info->size == 0 ? remove(name) : rename(name, name + ".damaged"); !done) return done;
  }
  if (auto done = set_aside_returned(sizes); !done) return done;
  // Completes the deletion of copied segments. A recovery that began in them would discard the snapshot at
  // the local start.
  const std::size_t count_before = sizes.size();
  while (inventory_ && inventory_->remote_start && sizes.size() > 1 &&
         std::next(sizes.begin())->first <= inventory_->start) {
    if (auto done = remove(name_of(sizes.begin()->first, kLogSuffix)); !done) return done;
    sizes.erase(sizes.begin());
  }
  if (sizes.size() < count_before)
    if (auto done = environment.files.sync_directory(directory_); !done) return log_.io_failure(done.error());
  for (const std::string& name : std::set<std::string>(names_))
    if (const auto offset = offset_of_name(name); offset && is_index_name(name) && !sizes.contains(*offset))
      if (auto done = remove(name); !done) return done;
  std::int64_t total = 0;
  const auto directory = std::make_shared<const std::string>(directory_);
  std::vector<SegmentPtr> segments;
  for (const auto& [base, size] : sizes) {
    auto segment = std::make_shared<Segment>(environment.files, environment.descriptors, directory, base,
                                             config->index_interval_bytes, environment.clock.wall_ms());
    segment->set_size(size);
    if (environment.on_suspicion) segment->order().distrust_first(size);
    segment->set_durable(true);
    segment->set_offsets_sum(
        StoredSegment{base, size, {}, inventory_ ? &*inventory_ : nullptr}.offsets_sum());
    total += size;
    // The loss of the oldest segments changes nothing that was derived from the later ones.
    if (total == 0 && !remote_start() && base != sizes.rbegin()->first) {
      segment->start_empty();
      ++empty_front_;
    }
    segments.push_back(std::move(segment));
  }
  // Records appended to it later are not on disk when it is closed.
  if (!segments.empty()) segments.back()->set_durable(false);
  log_.size_bytes_.store(total);
  const MutexLock state(log_.state_);
  log_.segments_ = std::move(segments);
  return {};
}

std::size_t LogLoader::first_to_recover() const {
  const auto& segments = log_.segments_for_writer();
  std::size_t first = segments.size();
  if (epochs_lost_) return 0;
  if (!options_.clean) {
    first = 0;
    for (std::size_t i = 0; i < segments.size(); ++i)
      if (segments[i]->base_offset() <= options_.recovery_point) first = i;
  }
  for (std::size_t i = empty_front_; i < first; ++i) {
    const std::int64_t base = segments[i]->base_offset();
    if (names_.contains(name_of(base, ".index")) && names_.contains(name_of(base, ".timeindex")) &&
        has_sound_aborts(*segments[i]))
      continue;
    // The producer snapshots of compacted segments have transactions whose markers are gone.
    return log_.config()->cleanup_compact && i + 1 < segments.size() ? 0 : i;
  }
  return first;
}

StorageResult<std::size_t> LogLoader::find_end() {
  const auto& segments = log_.segments_for_writer();
  if (segments.empty()) return 0;
  std::size_t first = first_to_recover();
  if (first == segments.size()) {
    const auto end = segments.back()->find_end();
    if (!end) return log_.io_failure(end.error());
    if (*end && (!inventory_ || **end == inventory_->end)) {
      end_offset_ = **end;
      return first;
    }
    first = segments.size() - 1;
  }
  if (options_.clean)
    loader_logger.warn("Recovering ", log_.partition_, " from segment ", segments[first]->base_offset(),
                       " although the last stop was clean");
  return first;
}

StorageResult<void> LogLoader::recover(std::size_t first) {
  recovered_ = log_.touched_ = true;
  const std::int64_t start = log_.segments_for_writer()[first]->base_offset();
  end_offset_ = start;
  {
    // The file may have epochs that a truncation has removed. The batches have the right ones.
    const MutexLock state(log_.state_);
    log_.epochs_dirty_ |=
        log_.epochs_.truncate_from_end(inventory_ ? std::max(start, inventory_->end) : start);
  }
  // The producer state up to the first recovered segment comes from a snapshot. Later snapshots may include
  // records that recovery removes.
  const auto loaded = load_snapshot(start);
  if (!loaded) return std::unexpected(loaded.error());
  lacked_snapshot_ = !*loaded;
  if (auto done = replay(end_of_producers(), start); !done) return done;
  const auto kept = Recovery(*this, first).run();
  if (!kept) return std::unexpected(kept.error());
  // The inventory has the sizes of the recovered segments again after the next flush.
  if (*kept > first + 1) log_.rolled_.store(true);
  return drop_segments(*kept, true);
}

// A crash can lose the end of a segment and keep the next one. The log must then end there, because a
// follower never asks for records below its end.
bool LogLoader::accepts_gap_before(std::int64_t base_offset) {
  // A compaction syncs the log first, and the topic's policy may have changed since.
  if (base_offset <= std::max(synced_, options_.cleaned_offset)) {
    has_unsynced_gap_ = true;  // the inventory has the size of a recovered segment only after a sync
    return true;
  }
  if (const auto known = log_.damage(); known && known->removed_bytes > 0 && base_offset <= known->to)
    return true;
  if (may_have_cut_ || syncs_gaps_) return false;
  // Apache Kafka does not note its gaps, and a lost checkpoint tells nothing.
  const bool accepts = log_.config()->cleanup_compact || !options_.recovery_point_known;
  has_unsynced_gap_ |= accepts;
  return accepts;
}

StorageResult<void> LogLoader::drop_segments(std::size_t first, bool keeps_records) {
  const auto& segments = log_.segments_for_writer();
  for (std::size_t i = segments.size(); i-- > first;) {
    loader_logger.warn("Removing segment ", segments[i]->base_offset(), " of ", log_.partition_,
                       ", because records next to it are invalid or missing");
    log_.size_bytes_.fetch_sub(segments[i]->size());
    segments[i]->close_files();
    if (const std::string name = name_of(segments[i]->base_offset(), kLogSuffix);
        keeps_records && segments[i]->size() > 0)
      if (auto done = rename(name, name + ".damaged"); !done) return done;
    if (auto done = segments[i]->remove_files(); !done) return log_.io_failure(done.error());
    log_.names_unsynced_.store(true);
    const MutexLock state(log_.state_);
    log_.segments_.pop_back();
  }
  return {};
}

// The inventory decides if there is one, because the settings may be those of old metadata.
std::optional<std::int64_t> LogLoader::remote_start() const {
  if (inventory_) return inventory_->remote_start;
  return log_.config()->is_tiered ? std::optional(options_.log_start_offset) : std::nullopt;
}

StorageResult<void> LogLoader::settle_offsets() {
  const auto& segments = log_.segments_for_writer();
  if (!segments.empty() && end_offset_ < options_.log_start_offset) {
    loader_logger.warn(log_.partition_, " ends at ", end_offset_, ", below its log start offset ",
                       options_.log_start_offset, ": deleting its records and continuing there");
    if (auto done = drop_segments(0, false); !done) return done;
    if (auto done = delete_snapshots(); !done) return done;
    {
      const MutexLock state(log_.state_);
      log_.producers_.clear();
    }
    end_offset_ = options_.log_start_offset;
    recovered_ = true;
  }
  const std::int64_t first = segments.empty() ? end_offset_ : segments.front()->base_offset();
  const std::int64_t local_start = std::max(options_.log_start_offset, first);
  log_.set_offsets(std::min(local_start, remote_start().value_or(local_start)), local_start, end_offset_);
  std::int64_t point =
      std::min(options_.clean || inventory_ ? synced_ : options_.recovery_point, end_offset_);
  // A checkpoint can name an offset inside a batch. As the end of an inventory, it would look like damage.
  if (!inventory_ && local_start < point && point < end_offset_) {
    const Segment& segment =
        **std::prev(std::ranges::upper_bound(segments, point, {}, &Segment::base_offset));
    const auto batch = segment.find(point, segment.size());
    if (!batch && batch.error().code != EBADMSG) return log_.io_failure(batch.error());
    if (batch && *batch) point = std::clamp((*batch)->base_offset, local_start, point);
  }
  log_.recovery_point_.store(point);
  if (!options_.is_new) {
    const MutexLock state(log_.state_);
    log_.epochs_dirty_ |= log_.epochs_.truncate_from_end(end_offset_);
    log_.epochs_dirty_ |= log_.epochs_.truncate_from_start(log_.log_start_offset());
  }
  if (recovered_) {
    set_end_of_producers(end_offset_);
    // The snapshot only shortens the next recovery, so a full disk does not keep the log from opening.
    const auto taken = segments.empty() ? StorageResult<void>() : log_.take_producer_snapshot(end_offset_);
    if (!taken && taken.error().code != StorageErrorCode::kNoSpace) return taken;
  } else if (!segments.empty()) {
    if (auto done = rebuild_producers(end_offset_); !done) return done;
  } else {
    set_end_of_producers(end_offset_);
  }
  log_.set_high_watermark(options_.high_watermark);
  return {};
}

StorageResult<void> LogLoader::delete_snapshots() {
  if (names_.empty())
    if (auto done = scan_directory(); !done) return done;
  for (const std::int64_t offset : snapshots_)
    if (auto done = remove(name_of(offset, kSnapshot)); !done) return done;
  snapshots_.clear();
  return {};
}

StorageResult<void> LogLoader::rebuild_producers(std::int64_t end) {
  log_.writer_.assume_locked();  // by the caller
  const bool truncating = names_.empty();
  if (truncating)
    if (auto done = scan_directory(); !done) return done;
  // Kafka's rule: without any snapshot after a clean stop, the partition never had producers.
  if (!truncating && snapshots_.empty() && options_.clean && !inventory_) {
    set_end_of_producers(end);
    return {};
  }
  const auto loaded = load_snapshot(end);
  if (!loaded) return std::unexpected(loaded.error());
  // Keeps one snapshot per segment, and the newest.
  std::set<std::int64_t> kept;
  for (const SegmentPtr& segment : log_.segments_for_writer()) kept.insert(segment->base_offset());
  if (!snapshots_.empty()) kept.insert(*snapshots_.rbegin());
  for (const std::int64_t offset : std::set<std::int64_t>(snapshots_)) {
    if (kept.contains(offset)) continue;
    snapshots_.erase(offset);
    if (auto done = remove(name_of(offset, kSnapshot)); !done) return done;
  }
  return replay(end_of_producers(), end);
}

StorageResult<bool> LogLoader::load_snapshot(std::int64_t end) {
  LogEnvironment& environment = log_.environment_;
  ProducerState& producers = log_.producers_;
  const auto& segments = log_.segments_for_writer();
  const std::int64_t first = segments.empty() ? end : segments.front()->base_offset();
  const std::int64_t start = std::max(options_.log_start_offset, std::max(first, log_.local_start_offset()));
  // Transactions may have begun before the local records.
  const std::int64_t oldest = remote_start() ? start : start + 1;
  bool loaded = false;
  {
    const MutexLock state(log_.state_);
    producers.clear();
    producers.set_end_offset(std::min(start, end));
  }
  log_.last_snapshot_offset_ = -1;
  const auto snapshots = snapshots_;
  for (auto offset = snapshots.rbegin(); offset != snapshots.rend() && !loaded; ++offset) {
    const std::string name = name_of(*offset, kSnapshot);
    if (*offset <= end && *offset >= oldest) {
      const auto bytes = read_file(environment.files, path_of(name));
      if (!bytes) return log_.io_failure(bytes.error());
      const MutexLock state(log_.state_);
      const bool is_other = inventory_ && inventory_->snapshots.contains(*offset) &&
                            inventory_->snapshots.at(*offset) != snapshot_crc(*bytes);
      const auto done = is_other ? fail(StorageErrorCode::kInvalidFile, "it differs from the inventory")
                                 : producers.load_snapshot(*bytes, environment.clock.wall_ms(),
                                                           environment.producer_expiration_ms);
      loaded = done.has_value();
      if (loaded) {
        producers.set_end_offset(*offset);
        log_.last_snapshot_offset_ = *offset;
        continue;
      }
      loader_logger.warn("Deleting ", path_of(name), ": ", done.error().message);
    }
    snapshots_.erase(*offset);
    if (auto done = remove(name); !done) return std::unexpected(done.error());
  }
  return loaded;
}

StorageResult<void> LogLoader::replay(std::int64_t from, std::int64_t to) {
  const auto& segments = log_.segments_for_writer();
  for (const SegmentPtr& segment : segments) {
    if (segment->base_offset() >= to || from >= to) break;
    const bool last = segment == segments.back();
    if (!last && segments[static_cast<std::size_t>(&segment - segments.data()) + 1]->base_offset() <= from)
      continue;
    const auto begin = segment->find(from, segment->size());
    if (!begin) return log_.io_failure(begin.error());
    if (!*begin) continue;
    auto file = segment->file();
    if (!file) return log_.io_failure(file.error());
    BatchScanner scanner(**file, (*begin)->position, segment->size(), BatchScanner::Depth::kWhole, 1 << 16);
    for (;;) {
      const auto outcome = scanner.next();
      if (!outcome) return log_.io_failure(outcome.error());
      if (*outcome != ScanOutcome::kBatch || scanner.batch().base_offset() >= to) break;
      if (auto done = replay_batch(scanner.batch(), nullptr); !done) return log_.io_failure(done.error());
    }
  }
  set_end_of_producers(to);
  return {};
}

IoResult<void> LogLoader::replay_batch(const records::BatchView& batch, Segment* index) {
  if (!batch.has_producer_id()) return {};
  const MutexLock state(log_.state_);
  const auto aborted = log_.producers_.replay(batch, changes_);
  if (!aborted)
    loader_logger.warn("Ignoring the producer of a batch in ", log_.partition_, ": ",
                       aborted.error().message);
  return aborted && *aborted && index != nullptr ? index->note_aborted(**aborted) : IoResult<void>();
}

}  // namespace barnabas::storage
