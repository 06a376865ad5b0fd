#include "storage/log/segment.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <utility>

#include "common/strings/text.h"

namespace barnabas::storage {
namespace {

// New index entries are written to the files in groups of this size, one per about 2 MiB of records.
constexpr std::size_t kUnstoredEntries = 512;

FoundBatch found(const BatchScanner& scanner) {
  const records::BatchView& batch = scanner.batch();
  return {.position = scanner.position(),
          .size = static_cast<std::int64_t>(batch.size_in_bytes()),
          .base_offset = batch.base_offset(),
          .next_offset = batch.next_offset(),
          .max_timestamp = batch.max_timestamp(),
          .leader_epoch = batch.leader_epoch()};
}

std::unexpected<IoError> invalid_batch(std::int64_t base_offset, std::int64_t position) {
  return std::unexpected(
      IoError{EBADMSG, concat("no batch at position ", position, " of ", offset_name(base_offset), ".log")});
}

// Leaves no file if it fails.
IoResult<void> write_copy(FileSystem& files, File& source, std::int64_t bytes, const std::string& path) {
  constexpr std::int64_t kPieceBytes = 1 << 20;
  auto copy = files.open(path, OpenMode::kTruncate);
  if (!copy) return std::unexpected(copy.error());
  IoResult<void> done;
  for (std::int64_t at = 0; done && at < bytes; at += kPieceBytes) {
    Buffer piece(static_cast<std::size_t>(std::min(kPieceBytes, bytes - at)));
    const auto got = source.read_at(at, piece);
    done = got ? (*copy)->write_at(at, piece) : std::unexpected(got.error());
  }
  if (done) done = (*copy)->sync_data();
  copy->reset();
  if (!done) (void)files.remove_file(path);  // a part that stays is found as damage
  return done;
}

// Whether `ascends` holds for all neighbors in the file. A missing file has no entries.
template <class Entry, class Ascends>
IoResult<bool> entries_ascend(FileSystem& files, const std::string& path, Ascends ascends) {
  const auto bytes = read_file(files, path);
  if (!bytes) return bytes.error().is_not_found() ? IoResult<bool>(true) : std::unexpected(bytes.error());
  for (std::size_t at = Entry::kBytes; at + Entry::kBytes <= bytes->size(); at += Entry::kBytes)
    if (!ascends(Entry::decode(bytes->data() + at - Entry::kBytes), Entry::decode(bytes->data() + at)))
      return false;
  return bytes->size() % Entry::kBytes == 0;
}

}  // namespace

Segment::Segment(FileSystem& files, FileCache& cache, std::shared_ptr<const std::string> directory,
                 std::int64_t base_offset, std::int32_t index_interval_bytes, std::int64_t opened_ms,
                 std::string_view suffix)
    : base_offset_(base_offset),
      index_interval_bytes_(index_interval_bytes),
      opened_ms_(opened_ms),
      files_(files, cache, std::move(directory), base_offset, suffix) {}

void Segment::start_empty() {
  reset_indexes();
  const MutexLock lock(files_.mutex());
  first_timestamp_.reset();
  files_.forget_deletion();
  set_size(0);
}

void Segment::reset_indexes() {
  const MutexLock lock(files_.mutex());
  offsets_.start_empty();
  times_.start_empty();
  transactions_.start_empty();
  bytes_since_entry_ = 0;
  offsets_sum_ = 0;
  largest_ = {};
  largest_known_ = largest_verified_ = true;
  indexes_changed_ = true;
}

IoResult<void> Segment::append_time_entry() {
  if (largest_.timestamp < 0) return {};
  const auto last = times_.last();
  if (!last) return std::unexpected(last.error());
  if (*last && (*last)->timestamp >= largest_.timestamp) return {};
  times_.append({largest_.timestamp, static_cast<std::int32_t>(largest_.offset - base_offset_)});
  indexes_changed_ = true;
  return {};
}

IoResult<void> Segment::note_batch(std::int64_t position, std::int64_t size, std::int64_t last_offset,
                                   std::int64_t max_timestamp) {
  const MutexLock lock(files_.mutex());
  if (auto done = load_largest(); !done) return done;
  if (position == 0) first_timestamp_ = max_timestamp, offsets_sum_ = 0;
  if (offsets_sum_) *offsets_sum_ += static_cast<std::uint32_t>(last_offset);
  if (max_timestamp > largest_.timestamp) largest_ = {max_timestamp, last_offset};
  if (bytes_since_entry_ > index_interval_bytes_) {
    auto loaded = offsets_.load();
    if (loaded) loaded = append_time_entry();
    // The batch is already written, so this must not fail. The index is sparse: a later batch gets the entry.
    if (!loaded && (loaded.error().is_no_space() || loaded.error().is_too_many_files())) {
      bytes_since_entry_ += size;
      return {};
    }
    if (!loaded) return loaded;
    offsets_.append(
        {static_cast<std::int32_t>(last_offset - base_offset_), static_cast<std::int32_t>(position)});
    indexes_changed_ = true;
    bytes_since_entry_ = 0;
    // Only limits memory. Entries that cannot be written now are written at the next attempt or when the
    // segment is closed.
    if (offsets_.unstored() >= kUnstoredEntries && offsets_.unstored() % kUnstoredEntries == 0) {
      (void)offsets_.store();
      (void)times_.store();
    }
  }
  bytes_since_entry_ += size;
  return {};
}

std::optional<std::uint32_t> Segment::offsets_sum() const {
  const MutexLock lock(files_.mutex());
  return offsets_sum_;
}

void Segment::set_offsets_sum(std::optional<std::uint32_t> sum) {
  const MutexLock lock(files_.mutex());
  offsets_sum_ = sum;
}

IoResult<void> Segment::note_aborted(const AbortedEntry& entry) {
  const MutexLock lock(files_.mutex());
  if (auto done = transactions_.load(); !done) return done;
  transactions_.append(entry);
  indexes_changed_ = true;
  // For tools that read the files of a running broker. If this fails, the entry is written with the other
  // indexes.
  (void)transactions_.store();
  return {};
}

IoResult<void> Segment::replace_aborted(std::span<const AbortedEntry> entries) {
  const MutexLock lock(files_.mutex());
  transactions_.start_empty();
  for (const AbortedEntry& entry : entries) transactions_.append(entry);
  indexes_changed_ = true;
  return transactions_.store();
}

IoResult<void> Segment::prepare(bool ends_transactions) {
  if (largest_known_ && !ends_transactions) return {};
  const MutexLock lock(files_.mutex());
  if (auto done = load_largest(); !done) return done;
  if (!ends_transactions) return {};
  return transactions_.load();
}

Segment::Fill Segment::fill(std::int64_t index_bytes) const {
  const MutexLock lock(files_.mutex());
  const auto times_max = index_bytes / static_cast<std::int64_t>(TimeEntry::kBytes);
  const auto offsets_max = index_bytes / static_cast<std::int64_t>(OffsetEntry::kBytes);
  // Reserves one slot of the time index for the entry that is added when the segment is closed.
  return {offsets_.size() >= offsets_max || times_.size() >= times_max - 1, first_timestamp_};
}

IoResult<void> Segment::store_indexes() {
  const MutexLock lock(files_.mutex());
  if (!indexes_changed_ && bytes_since_entry_ == 0) return {};
  if (auto done = load_largest(); !done) return done;
  if (auto done = append_time_entry(); !done) return done;
  if (auto done = offsets_.store(); !done) return done;
  if (auto done = times_.store(); !done) return done;
  if (auto done = transactions_.store(); !done) return done;
  indexes_changed_ = false;
  return {};
}

IoResult<void> Segment::truncate(std::int64_t offset, std::int64_t position) {
  auto log = file();
  if (!log) return std::unexpected(log.error());
  set_size(position);
  order_.truncate(position);
  set_offsets_sum(std::nullopt);
  if (auto done = (*log)->truncate(position); !done) return done;
  const MutexLock lock(files_.mutex());
  const auto relative = static_cast<std::int32_t>(
      std::clamp<std::int64_t>(offset - base_offset_, 0, std::numeric_limits<std::int32_t>::max()));
  if (auto done = offsets_.load(); !done) return done;
  if (auto done = times_.load(); !done) return done;
  if (auto done = offsets_.truncate(relative); !done) return done;
  if (auto done = times_.truncate(relative); !done) return done;
  if (auto done = transactions_.truncate(offset); !done) return done;
  bytes_since_entry_ = 0;
  indexes_changed_ = true;
  largest_known_ = largest_verified_ = false;
  if (position == 0) first_timestamp_.reset();
  return {};
}

IoResult<std::optional<FoundBatch>> Segment::search(File& file, const Entry& entry, std::int64_t start,
                                                    std::int64_t end, Stops stops) const {
  // An append adds its entries before it publishes the size.
  const std::int64_t published = std::max(end, size());
  const bool uses_entry = entry && entry->position > start && entry->position < published;
  BatchScanner scanner(file, uses_entry ? entry->position : start, published, BatchScanner::Depth::kHeaders);
  for (bool is_first = true;; is_first = false) {
    const auto outcome = scanner.next();
    if (!outcome) return std::unexpected(outcome.error());
    // Apache Kafka's entries can name a later batch of the same append.
    if (is_first && uses_entry &&
        (*outcome != ScanOutcome::kBatch || scanner.batch().base_offset() < base_offset_ ||
         scanner.batch().base_offset() - base_offset_ > entry->relative_offset)) {
      has_wrong_entry_ = true;
      return search(file, std::nullopt, start, end, stops);
    }
    if (scanner.position() >= end) return std::nullopt;
    if (*outcome != ScanOutcome::kBatch) return invalid_batch(base_offset_, scanner.position());
    if (const FoundBatch batch = found(scanner); stops(batch)) return batch;
  }
}

IoResult<Segment::Entry> Segment::entry_before(std::int64_t offset) const {
  if (offset <= base_offset_) return std::nullopt;
  return offsets_.last_while(
      [&](const OffsetEntry& at) { return at.relative_offset <= offset - base_offset_; });
}

IoResult<Segment::Entry> Segment::entry_at_or_below(std::int64_t position) const {
  if (position <= 0) return std::nullopt;
  return offsets_.last_while([&](const OffsetEntry& at) { return at.position <= position; });
}

IoResult<std::int64_t> Segment::position_of(const IoResult<Entry>& entry) const {
  if (!entry) return std::unexpected(entry.error());
  if (!*entry) return 0;
  const auto log = file();
  if (!log) return std::unexpected(log.error());
  const auto batch = search(**log, *entry, 0, size(), [](const FoundBatch&) { return true; });
  if (!batch && batch.error().code != EBADMSG) return std::unexpected(batch.error());
  return batch && *batch ? (*batch)->position : 0;
}

IoResult<std::int64_t> Segment::position_before(std::int64_t offset) const {
  ReleasableLock lock(files_.mutex());
  const auto entry = entry_before(offset);
  lock.unlock();
  return position_of(entry);
}

IoResult<std::int64_t> Segment::boundary_before(std::int64_t position) const {
  ReleasableLock lock(files_.mutex());
  const auto entry = entry_at_or_below(position);
  lock.unlock();
  return position_of(entry);
}

IoResult<std::optional<FoundBatch>> Segment::find(std::int64_t offset, std::int64_t end) const {
  if (end == 0) return std::nullopt;
  ReleasableLock lock(files_.mutex());
  const auto entry = entry_before(offset);
  lock.unlock();
  if (!entry) return std::unexpected(entry.error());
  const auto log = file();
  if (!log) return std::unexpected(log.error());
  return search(**log, *entry, 0, end,
                [offset](const FoundBatch& batch) { return batch.next_offset > offset; });
}

IoResult<std::optional<FoundBatch>> Segment::batch_at(std::int64_t position, std::int64_t end) const {
  auto log = file();
  if (!log) return std::unexpected(log.error());
  BatchScanner scanner(**log, position, end, BatchScanner::Depth::kHeaders, records::kBatchHeaderBytes);
  const auto outcome = scanner.next();
  if (!outcome) return std::unexpected(outcome.error());
  if (*outcome == ScanOutcome::kEnd) return std::nullopt;
  if (*outcome != ScanOutcome::kBatch) return invalid_batch(base_offset_, position);
  return found(scanner);
}

IoResult<std::optional<FoundBatch>> Segment::first_beyond(std::int64_t start, std::int64_t limit,
                                                          std::int64_t end) const {
  if (end <= limit) return std::nullopt;
  ReleasableLock lock(files_.mutex());
  const auto entry = entry_at_or_below(limit);
  lock.unlock();
  if (!entry) return std::unexpected(entry.error());
  const auto log = file();
  if (!log) return std::unexpected(log.error());
  return search(**log, *entry, start, end,
                [limit](const FoundBatch& batch) { return batch.position + batch.size > limit; });
}

IoResult<std::int64_t> Segment::first_batch_timestamp() const {
  {
    const MutexLock lock(files_.mutex());
    if (first_timestamp_) return *first_timestamp_;
  }
  if (size() == 0) return -1;
  const auto first = batch_at(0, size());
  if (!first) return std::unexpected(first.error());
  const MutexLock lock(files_.mutex());
  first_timestamp_ = *first ? (*first)->max_timestamp : -1;
  return *first_timestamp_;
}

IoResult<std::vector<AbortedEntry>> Segment::aborted(std::int64_t from, std::int64_t until) const {
  const MutexLock lock(files_.mutex());
  if (auto done = transactions_.load(); !done) return std::unexpected(done.error());
  const auto entries = transactions_.entries();
  // Most segments never had a .txnindex file. For a removed segment, a missing file proves this only while
  // the .log file exists, which is deleted first.
  if (entries.empty() && files_.are_deleted())
    if (const auto log = files_.system().info(files_.path_locked(SegmentFiles::kLog)); !log)
      return std::unexpected(log.error());
  // Entries ascend by marker offset and by last stable offset.
  const auto first = std::partition_point(entries.begin(), entries.end(),
                                          [&](const auto& entry) { return entry.last_offset < from; });
  auto last = std::partition_point(first, entries.end(),
                                   [&](const auto& entry) { return entry.last_stable_offset < until; });
  if (last != entries.end()) ++last;
  return std::vector<AbortedEntry>(first, last);
}

IoResult<std::optional<std::int64_t>> Segment::find_end() const {
  std::int64_t end = base_offset_;
  if (size() == 0) return end;
  ReleasableLock lock(files_.mutex());
  const auto entry = entry_before(INT64_MAX);
  lock.unlock();
  if (!entry) return std::unexpected(entry.error());
  const auto log = file();
  if (!log) return std::unexpected(log.error());
  // The CRC does not cover the base offset.
  const auto out_of_order = search(**log, *entry, 0, size(), [&end](const FoundBatch& batch) {
    return batch.base_offset < std::exchange(end, batch.next_offset) ||
           batch.next_offset <= batch.base_offset;
  });
  if (!out_of_order && out_of_order.error().code != EBADMSG) return std::unexpected(out_of_order.error());
  if (!out_of_order || *out_of_order) return std::nullopt;
  return end;
}

IoResult<Segment::IndexBytes> Segment::index_bytes() const {
  const MutexLock lock(files_.mutex());
  if (auto done = offsets_.load(); !done) return std::unexpected(done.error());
  if (auto done = times_.load(); !done) return std::unexpected(done.error());
  return IndexBytes{offsets_.size() * static_cast<std::int64_t>(OffsetEntry::kBytes),
                    times_.size() * static_cast<std::int64_t>(TimeEntry::kBytes)};
}

IoResult<void> Segment::move_records_to(const std::string& path) {
  if (auto done = files_.replace_log(path, [this] { set_size(0); }); !done) return done;
  start_empty();
  return {};
}

IoResult<bool> Segment::put_back() {
  const auto removed = files_.log_if_open();
  if (!removed) return false;
  // On a folder of Windows, a removed file has no size, but can still be read.
  std::array<std::uint8_t, 1> last{};
  if (size() > 0 && removed->read_at(size() - 1, last).value_or(0) == 0) return false;
  const auto aborts = aborted();
  if (!aborts) return std::unexpected(aborts.error());
  std::string aside = path(".log.damaged");
  while (exists(files_.system(), aside)) aside += ".damaged";
  if (auto done = files_.system().rename(path(".log"), aside); !done && !done.error().is_not_found())
    return std::unexpected(done.error());
  if (auto done = write_copy(files_.system(), *removed, size(), path(".log")); !done)
    return std::unexpected(done.error());
  {
    const MutexLock lock(files_.mutex());
    offsets_.start_empty();
    times_.start_empty();
  }
  files_.close();
  auto done = replace_aborted(*aborts);
  if (done) done = rebuild_indexes();
  if (done) done = files_.system().sync_directory(parent_path(path(".log")));
  if (!done) return std::unexpected(done.error());
  return true;
}

// --- what the time index tells, and the repair of damaged indexes ---

IoResult<std::optional<FoundBatch>> Segment::batch_of(const TimeEntry& entry) const {
  const std::int64_t offset = base_offset_ + entry.relative_offset;
  const auto near = entry_before(offset);
  if (!near) return std::unexpected(near.error());
  const auto log = files_.open(SegmentFiles::kLog);
  if (!log) return std::unexpected(log.error());
  const auto batch =
      search(**log, *near, 0, size(), [offset](const FoundBatch& one) { return one.next_offset > offset; });
  if (!batch && batch.error().code != EBADMSG) return batch;
  if (batch && *batch && (*batch)->max_timestamp == entry.timestamp) return batch;
  // An append adds its entries before it publishes the size.
  if (batch && *batch) has_wrong_entry_ = true;
  return std::nullopt;
}

IoResult<TimestampMark> Segment::largest_from(File& file, const Entry& entry, TimestampMark known) const {
  const auto end = search(file, entry, 0, size(), [&known](const FoundBatch& batch) {
    if (batch.max_timestamp > known.timestamp) known = {batch.max_timestamp, batch.next_offset - 1};
    return false;
  });
  if (!end && end.error().code != EBADMSG) return std::unexpected(end.error());
  return known;
}

// The last entry has the largest timestamp, unless the index is damaged or the segment was truncated. Then
// the last batches usually have a larger one.
IoResult<void> Segment::load_largest() const {
  if (largest_known_) return {};
  const auto last = times_.last();
  if (!last) return std::unexpected(last.error());
  const auto named = *last ? batch_of(**last) : IoResult<std::optional<FoundBatch>>();
  if (!named) return std::unexpected(named.error());
  const auto log = files_.open(SegmentFiles::kLog);
  if (!log) return std::unexpected(log.error());
  TimestampMark indexed;
  if (*named) indexed = {(*last)->timestamp, base_offset_ + (*last)->relative_offset};
  const auto tail = entry_before(INT64_MAX), from = entry_before(indexed.offset);
  if (!tail || !from) return std::unexpected(tail ? from.error() : tail.error());
  auto largest = largest_from(**log, *tail, indexed);
  if (largest && largest->timestamp > indexed.timestamp) largest = largest_from(**log, *from, indexed);
  if (!largest) return std::unexpected(largest.error());
  if (largest->timestamp != (*last ? (*last)->timestamp : -1) && !indexes_changed_) has_wrong_entry_ = true;
  largest_ = *largest;
  largest_known_ = true;
  return {};
}

IoResult<TimestampMark> Segment::largest_timestamp() const {
  const MutexLock lock(files_.mutex());
  if (auto done = load_largest(); !done) return std::unexpected(done.error());
  return largest_;
}

IoResult<std::int64_t> Segment::newest_ms() const {
  const auto largest = largest_timestamp();
  if (!largest) return std::unexpected(largest.error());
  return largest->timestamp >= 0 ? IoResult<std::int64_t>(largest->timestamp) : files_.modified_ms();
}

IoResult<std::int64_t> Segment::verified_newest_ms() const {
  ReleasableLock lock(files_.mutex());
  if (auto done = load_largest(); !done) return std::unexpected(done.error());
  if (!largest_verified_) {
    const TimestampMark known = largest_;
    const auto from = entry_before(known.offset);
    if (!from) return std::unexpected(from.error());
    const auto log = files_.open(SegmentFiles::kLog);
    if (!log) return std::unexpected(log.error());
    lock.unlock();
    const auto largest = largest_from(**log, *from, known);
    if (!largest) return std::unexpected(largest.error());
    lock.lock();
    if (largest->timestamp > largest_.timestamp) {
      largest_ = *largest;
      has_wrong_entry_ = true;
    }
    largest_verified_ = true;
  }
  // If the index and the batches disagree, it may be a batch that is damaged.
  const auto last = times_.last();
  if (!last) return std::unexpected(last.error());
  if (*last && (*last)->timestamp > largest_.timestamp) return (*last)->timestamp;
  lock.unlock();
  return newest_ms();
}

IoResult<std::int64_t> Segment::offset_before_timestamp(std::int64_t timestamp) const {
  const MutexLock lock(files_.mutex());
  // An entry names the first batch with its timestamp; all earlier batches have lower ones.
  const auto entry = times_.last_while([&](const TimeEntry& at) { return at.timestamp <= timestamp; });
  if (!entry) return std::unexpected(entry.error());
  if (!*entry) return base_offset_;
  const auto batch = batch_of(**entry);
  if (!batch) return std::unexpected(batch.error());
  return *batch ? (*batch)->base_offset : base_offset_;
}

IoResult<bool> Segment::has_sound_indexes() const {
  if (const auto newest = verified_newest_ms(); !newest) return std::unexpected(newest.error());
  if (has_wrong_entry_) return false;
  {
    // The files are outdated until the indexes are stored.
    const MutexLock lock(files_.mutex());
    if (indexes_changed_) return true;
  }
  const auto offsets =
      entries_ascend<OffsetEntry>(files_.system(), path(".index"), [](const auto& one, const auto& next) {
        return one.relative_offset < next.relative_offset && one.position < next.position;
      });
  if (!offsets || !*offsets) return offsets;
  return entries_ascend<TimeEntry>(
      files_.system(), path(".timeindex"), [](const auto& one, const auto& next) {
        return one.timestamp < next.timestamp && one.relative_offset <= next.relative_offset;
      });
}

IoResult<void> Segment::rebuild_indexes() {
  const auto log = file();
  if (!log) return std::unexpected(log.error());
  std::vector<OffsetEntry> offsets;
  std::vector<TimeEntry> times;
  TimestampMark largest;
  const auto relative = [this](std::int64_t offset) {
    return static_cast<std::int32_t>(offset - base_offset_);
  };
  const auto end = search(**log, std::nullopt, 0, size(), [&](const FoundBatch& batch) {
    if (batch.max_timestamp > largest.timestamp) largest = {batch.max_timestamp, batch.next_offset - 1};
    if (batch.position - (offsets.empty() ? 0 : offsets.back().position) <= index_interval_bytes_)
      return false;
    offsets.push_back({relative(batch.next_offset - 1), static_cast<std::int32_t>(batch.position)});
    if (largest.timestamp > (times.empty() ? -1 : times.back().timestamp))
      times.push_back({largest.timestamp, relative(largest.offset)});
    return false;
  });
  if (!end) return std::unexpected(end.error());
  {
    const MutexLock lock(files_.mutex());
    offsets_.start_empty();
    times_.start_empty();
    for (const OffsetEntry& entry : offsets) offsets_.append(entry);
    for (const TimeEntry& entry : times) times_.append(entry);
    largest_ = largest;
    largest_known_ = largest_verified_ = indexes_changed_ = true;
    has_wrong_entry_ = false;
  }
  if (auto done = store_indexes(); !done) return done;
  return files_.sync_indexes();
}

}  // namespace barnabas::storage
