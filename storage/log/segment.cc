#include "storage/log/segment.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <limits>
#include <utility>

#include "common/text.h"

namespace barnabas::storage {
namespace {

constexpr std::string_view kLog = ".log", kOffsets = ".index", kTimes = ".timeindex",
                           kTransactions = ".txnindex";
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
      IoError{EBADMSG, concat("no batch at position ", position, " of ", offset_name(base_offset), kLog)});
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

// ".1.deleted" and so on. They are constants, because a segment keeps a view of its suffix.
const std::vector<std::string>& numbered_suffixes() {
  static const auto kAll = [] {
    std::vector<std::string> all;
    for (int number = 1; number < 10'000; ++number) all.push_back(concat(".", number, ".deleted"));
    return all;
  }();
  return kAll;
}

constexpr std::size_t kOffsetDigits = 20;

void append_offset_name(std::string& to, std::int64_t offset) {
  std::array<char, kOffsetDigits> digits;
  char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), offset).ptr;
  const auto count = static_cast<std::size_t>(end - digits.data());
  to.append(kOffsetDigits - count, '0').append(digits.data(), count);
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

std::string offset_name(std::int64_t offset) {
  std::string name;
  append_offset_name(name, offset);
  return name;
}

std::optional<std::int64_t> offset_of_name(std::string_view name) {
  if (name.size() < 20 || (name.size() > 20 && name[20] != '.')) return std::nullopt;
  for (const char digit : name.substr(0, 20))
    if (digit < '0' || digit > '9') return std::nullopt;
  return parse_number<std::int64_t>(name.substr(0, 20));
}

Segment::Segment(FileSystem& files, FileCache& cache, std::shared_ptr<const std::string> directory,
                 std::int64_t base_offset, std::int32_t index_interval_bytes, std::int64_t opened_ms,
                 std::string_view suffix)
    : files_(files),
      base_offset_(base_offset),
      index_interval_bytes_(index_interval_bytes),
      opened_ms_(opened_ms),
      log_(cache),
      directory_(std::move(directory)),
      suffix_(suffix),
      offsets_(cache),
      times_(cache),
      transactions_(cache) {}

std::string Segment::path_locked(std::string_view extension) const {
  // One allocation, because appends and reads need the paths of the indexes.
  std::string path;
  path.reserve(directory_->size() + 1 + kOffsetDigits + extension.size() + suffix_.size());
  path.append(*directory_).push_back('/');
  append_offset_name(path, base_offset_);
  path.append(extension).append(suffix_);
  return path;
}

std::string Segment::path(std::string_view extension) const {
  const MutexLock lock(mutex_);
  return path_locked(extension);
}

void Segment::start_empty() {
  reset_indexes();
  const MutexLock lock(mutex_);
  first_timestamp_.reset();
  deleted_.store(false, std::memory_order_release);
  set_size(0);
}

void Segment::reset_indexes() {
  const MutexLock lock(mutex_);
  offsets_.start_empty();
  times_.start_empty();
  transactions_.start_empty();
  bytes_since_entry_ = 0;
  offsets_sum_ = 0;
  largest_ = {};
  largest_known_ = largest_verified_ = true;
  indexes_changed_ = true;
}

IoResult<std::shared_ptr<File>> Segment::file() const {
  if (auto open = log_.get()) return open;
  // Opened with the mutex locked: a compaction may give this file name to another segment, whose file must
  // not be opened here.
  const MutexLock lock(mutex_);
  return file_locked();
}

IoResult<std::shared_ptr<File>> Segment::file_locked() const {
  if (auto open = log_.get()) return open;
  return log_.open(path_locked(kLog), OpenMode::kReadWrite);
}

IoResult<std::shared_ptr<File>> Segment::create_file() {
  return log_.open(path(kLog), OpenMode::kTruncate);
}

IoResult<void> Segment::append_time_entry() {
  if (largest_.timestamp < 0) return {};
  // An index with entries in memory needs no file for this.
  const std::string path = times_.unstored() > 0 ? std::string() : path_locked(kTimes);
  if (auto done = times_.load(path); !done) return done;
  const auto last = times_.last(path);
  if (!last) return std::unexpected(last.error());
  if (*last && (*last)->timestamp >= largest_.timestamp) return {};
  times_.append({largest_.timestamp, static_cast<std::int32_t>(largest_.offset - base_offset_)});
  indexes_changed_ = true;
  return {};
}

IoResult<void> Segment::note_batch(std::int64_t position, std::int64_t size, std::int64_t last_offset,
                                   std::int64_t max_timestamp) {
  const MutexLock lock(mutex_);
  if (auto done = load_largest(); !done) return done;
  if (position == 0) first_timestamp_ = max_timestamp, offsets_sum_ = 0;
  if (offsets_sum_) *offsets_sum_ += static_cast<std::uint32_t>(last_offset);
  if (max_timestamp > largest_.timestamp) largest_ = {max_timestamp, last_offset};
  if (bytes_since_entry_ > index_interval_bytes_) {
    auto loaded = offsets_.is_loaded() ? IoResult<void>() : offsets_.load(path_locked(kOffsets));
    if (loaded) loaded = append_time_entry();
    // The batch is already written, so this must not fail. The index is sparse: a later batch gets the entry.
    if (!loaded && loaded.error().is_too_many_files()) {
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
      (void)offsets_.store(path_locked(kOffsets));
      (void)times_.store(path_locked(kTimes));
    }
  }
  bytes_since_entry_ += size;
  return {};
}

std::optional<std::uint32_t> Segment::offsets_sum() const {
  const MutexLock lock(mutex_);
  return offsets_sum_;
}

void Segment::set_offsets_sum(std::optional<std::uint32_t> sum) {
  const MutexLock lock(mutex_);
  offsets_sum_ = sum;
}

IoResult<void> Segment::note_aborted(const AbortedEntry& entry) {
  const MutexLock lock(mutex_);
  const std::string path = path_locked(kTransactions);
  if (auto done = transactions_.load(path); !done) return done;
  transactions_.append(entry);
  indexes_changed_ = true;
  // For tools that read the files of a running broker. If this fails, the entry is written with the other
  // indexes.
  (void)transactions_.store(path);
  return {};
}

IoResult<void> Segment::replace_aborted(std::span<const AbortedEntry> entries) {
  const MutexLock lock(mutex_);
  transactions_.start_empty();
  for (const AbortedEntry& entry : entries) transactions_.append(entry);
  indexes_changed_ = true;
  return transactions_.store(path_locked(kTransactions));
}

IoResult<void> Segment::prepare(bool ends_transactions) {
  const MutexLock lock(mutex_);
  if (auto done = load_largest(); !done) return done;
  if (!ends_transactions) return {};
  return transactions_.load(path_locked(kTransactions));
}

bool Segment::index_full(std::int64_t index_bytes) const {
  const MutexLock lock(mutex_);
  const auto times_max = index_bytes / static_cast<std::int64_t>(TimeEntry::kBytes);
  const auto offsets_max = index_bytes / static_cast<std::int64_t>(OffsetEntry::kBytes);
  // Reserves one slot of the time index for the entry that is added when the segment is closed.
  return offsets_.size() >= offsets_max || times_.size() >= times_max - 1;
}

IoResult<void> Segment::store_indexes() {
  const MutexLock lock(mutex_);
  if (!indexes_changed_ && bytes_since_entry_ == 0) return {};
  if (auto done = load_largest(); !done) return done;
  if (auto done = append_time_entry(); !done) return done;
  if (auto done = offsets_.store(path_locked(kOffsets)); !done) return done;
  if (auto done = times_.store(path_locked(kTimes)); !done) return done;
  if (auto done = transactions_.store(path_locked(kTransactions)); !done) return done;
  indexes_changed_ = false;
  return {};
}

IoResult<void> Segment::sync_indexes() {
  // Runs without the mutex, so that look-ups do not wait for the disk. These calls only use the CachedFile of
  // each index, which is thread-safe.
  if (auto done = offsets_.sync(path(kOffsets)); !done) return done;
  if (auto done = times_.sync(path(kTimes)); !done) return done;
  return sync_aborted();
}

IoResult<void> Segment::sync_aborted() {
  auto done = transactions_.sync(path(kTransactions));
  if (!done && done.error().is_not_found()) return {};
  return done;
}

IoResult<void> Segment::truncate(std::int64_t offset, std::int64_t position) {
  auto log = file();
  if (!log) return std::unexpected(log.error());
  set_size(position);
  order_.truncate(position);
  set_offsets_sum(std::nullopt);
  if (auto done = (*log)->truncate(position); !done) return done;
  const MutexLock lock(mutex_);
  const auto relative = static_cast<std::int32_t>(
      std::clamp<std::int64_t>(offset - base_offset_, 0, std::numeric_limits<std::int32_t>::max()));
  const std::string offsets_path = path_locked(kOffsets), times_path = path_locked(kTimes);
  if (auto done = offsets_.load(offsets_path); !done) return done;
  if (auto done = times_.load(times_path); !done) return done;
  const auto offsets = offsets_.count_while(
      offsets_path, [&](const OffsetEntry& entry) { return entry.relative_offset < relative; });
  if (!offsets) return std::unexpected(offsets.error());
  if (auto done = offsets_.truncate(offsets_path, *offsets); !done) return done;
  const auto times = times_.count_while(
      times_path, [&](const TimeEntry& entry) { return entry.relative_offset < relative; });
  if (!times) return std::unexpected(times.error());
  if (auto done = times_.truncate(times_path, *times); !done) return done;
  const std::string transactions_path = path_locked(kTransactions);
  if (auto done = transactions_.load(transactions_path); !done) return done;
  if (auto done = transactions_.truncate(transactions_path, offset); !done) return done;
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
  const std::string path = path_locked(kOffsets);
  if (auto done = offsets_.load(path); !done) return std::unexpected(done.error());
  return offsets_.last_while(
      path, [&](const OffsetEntry& at) { return at.relative_offset <= offset - base_offset_; });
}

IoResult<Segment::Entry> Segment::entry_at_or_below(std::int64_t position) const {
  if (position <= 0) return std::nullopt;
  const std::string path = path_locked(kOffsets);
  if (auto done = offsets_.load(path); !done) return std::unexpected(done.error());
  return offsets_.last_while(path, [&](const OffsetEntry& at) { return at.position <= position; });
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
  ReleasableLock lock(mutex_);
  const auto entry = entry_before(offset);
  lock.unlock();
  return position_of(entry);
}

IoResult<std::int64_t> Segment::boundary_before(std::int64_t position) const {
  ReleasableLock lock(mutex_);
  const auto entry = entry_at_or_below(position);
  lock.unlock();
  return position_of(entry);
}

IoResult<std::optional<FoundBatch>> Segment::find(std::int64_t offset, std::int64_t end) const {
  if (end == 0) return std::nullopt;
  ReleasableLock lock(mutex_);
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
  ReleasableLock lock(mutex_);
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
    const MutexLock lock(mutex_);
    if (first_timestamp_) return *first_timestamp_;
  }
  if (size() == 0) return -1;
  const auto first = batch_at(0, size());
  if (!first) return std::unexpected(first.error());
  const MutexLock lock(mutex_);
  first_timestamp_ = *first ? (*first)->max_timestamp : -1;
  return *first_timestamp_;
}

IoResult<std::vector<AbortedEntry>> Segment::aborted(std::int64_t from, std::int64_t until) const {
  const MutexLock lock(mutex_);
  if (auto done = transactions_.load(path_locked(kTransactions)); !done) return std::unexpected(done.error());
  const auto entries = transactions_.entries();
  // Most segments never had a .txnindex file. For a removed segment, a missing file proves this only while
  // the .log file exists, which is deleted first.
  if (entries.empty() && is_deleted())
    if (const auto log = files_.info(path_locked(kLog)); !log) return std::unexpected(log.error());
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
  ReleasableLock lock(mutex_);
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

IoResult<std::int64_t> Segment::modified_ms() const {
  const auto info = files_.info(path(kLog));
  if (!info) return std::unexpected(info.error());
  return info->modified_ms;
}

IoResult<void> Segment::sync_log() const {
  auto log = file();
  if (!log) return std::unexpected(log.error());
  return (*log)->sync_data();
}

IoResult<void> Segment::set_modified_ms(std::int64_t modified_ms) {
  return files_.set_modified_ms(path(kLog), modified_ms);
}

IoResult<Segment::IndexBytes> Segment::index_bytes() const {
  const MutexLock lock(mutex_);
  if (auto done = offsets_.load(path_locked(kOffsets)); !done) return std::unexpected(done.error());
  if (auto done = times_.load(path_locked(kTimes)); !done) return std::unexpected(done.error());
  return IndexBytes{offsets_.size() * static_cast<std::int64_t>(OffsetEntry::kBytes),
                    times_.size() * static_cast<std::int64_t>(TimeEntry::kBytes)};
}

IoResult<std::vector<std::string>> Segment::rename_files(std::string_view suffix) {
  if (files_.is_shared(*directory_)) close_locked();
  std::vector<std::string> renamed;
  for (const auto extension : {kLog, kOffsets, kTimes, kTransactions}) {
    const std::string stem = concat(*directory_, '/', offset_name(base_offset_), extension);
    auto done = files_.rename(concat(stem, suffix_), concat(stem, suffix));
    if (!done && !done.error().is_not_found()) return std::unexpected(done.error());
    if (done) renamed.push_back(concat(stem, suffix));
  }
  suffix_ = suffix;
  return renamed;
}

IoResult<std::vector<std::string>> Segment::change_suffix(std::string_view suffix) {
  const MutexLock lock(mutex_);
  return rename_files(suffix);
}

IoResult<std::vector<std::string>> Segment::mark_deleted() {
  const MutexLock lock(mutex_);
  // A slow reader may still have the file that an earlier compaction has replaced.
  std::string_view suffix = ".deleted";
  if (files_.is_shared(*directory_)) {
    const std::string log = concat(*directory_, '/', offset_name(base_offset_), kLog);
    for (const std::string& next : numbered_suffixes()) {
      if (!exists(files_, concat(log, suffix))) break;
      suffix = next;
    }
  }
  auto renamed = rename_files(suffix);
  if (renamed) deleted_.store(true, std::memory_order_release);
  return renamed;
}

IoResult<void> Segment::move_records_to(const std::string& path) {
  {
    const MutexLock lock(mutex_);
    if (files_.is_shared(*directory_)) log_.close();
    if (!path.empty())
      if (auto done = files_.rename(path_locked(kLog), path); !done) return done;
    set_size(0);
    log_.close();
    if (auto made = log_.open(path_locked(kLog), OpenMode::kTruncate); !made)
      return std::unexpected(made.error());
  }
  start_empty();
  return {};
}

IoResult<void> Segment::remove_files() {
  const MutexLock lock(mutex_);
  if (files_.is_shared(*directory_)) close_locked();
  for (const auto extension : {kLog, kOffsets, kTimes, kTransactions}) {
    auto done = files_.remove_file(path_locked(extension));
    if (!done && !done.error().is_not_found()) return done;
  }
  deleted_.store(true, std::memory_order_release);
  return {};
}

void Segment::set_directory(std::shared_ptr<const std::string> directory) {
  const MutexLock lock(mutex_);
  directory_ = std::move(directory);
}

IoResult<bool> Segment::put_back() {
  const auto removed = log_.get();
  if (!removed) return false;
  // On a folder of Windows, a removed file has no size, but can still be read.
  std::array<std::uint8_t, 1> last{};
  if (size() > 0 && removed->read_at(size() - 1, last).value_or(0) == 0) return false;
  const auto aborts = aborted();
  if (!aborts) return std::unexpected(aborts.error());
  std::string aside = path(".log.damaged");
  while (exists(files_, aside)) aside += ".damaged";
  if (auto done = files_.rename(path(kLog), aside); !done && !done.error().is_not_found())
    return std::unexpected(done.error());
  if (auto done = write_copy(files_, *removed, size(), path(kLog)); !done)
    return std::unexpected(done.error());
  {
    const MutexLock lock(mutex_);
    offsets_.start_empty();
    times_.start_empty();
  }
  close_files();
  auto done = replace_aborted(*aborts);
  if (done) done = rebuild_indexes();
  if (done) done = files_.sync_directory(parent_path(path(kLog)));
  if (!done) return std::unexpected(done.error());
  return true;
}

void Segment::close_files() {
  log_.close();  // without the mutex, because freeing a removed file takes long
  const MutexLock lock(mutex_);
  close_locked();
}

void Segment::close_locked() {
  log_.close();
  offsets_.close_file();
  times_.close_file();
  transactions_.close_file();
}

// --- what the time index tells, and the repair of damaged indexes ---

IoResult<std::optional<FoundBatch>> Segment::batch_of(const TimeEntry& entry) const {
  const std::int64_t offset = base_offset_ + entry.relative_offset;
  const auto near = entry_before(offset);
  if (!near) return std::unexpected(near.error());
  const auto log = file_locked();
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
  const std::string path = path_locked(kTimes);
  if (auto done = times_.load(path); !done) return done;
  const auto last = times_.last(path);
  if (!last) return std::unexpected(last.error());
  const auto named = *last ? batch_of(**last) : IoResult<std::optional<FoundBatch>>();
  if (!named) return std::unexpected(named.error());
  const auto log = file_locked();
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
  const MutexLock lock(mutex_);
  if (auto done = load_largest(); !done) return std::unexpected(done.error());
  return largest_;
}

IoResult<std::int64_t> Segment::newest_ms() const {
  const auto largest = largest_timestamp();
  if (!largest) return std::unexpected(largest.error());
  return largest->timestamp >= 0 ? IoResult<std::int64_t>(largest->timestamp) : modified_ms();
}

IoResult<std::int64_t> Segment::verified_newest_ms() const {
  ReleasableLock lock(mutex_);
  if (auto done = load_largest(); !done) return std::unexpected(done.error());
  if (!largest_verified_) {
    const TimestampMark known = largest_;
    const auto from = entry_before(known.offset);
    if (!from) return std::unexpected(from.error());
    const auto log = file_locked();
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
  const std::string path = path_locked(kTimes);
  const auto last = times_.last(path);
  if (!last) return std::unexpected(last.error());
  if (*last && (*last)->timestamp > largest_.timestamp) return (*last)->timestamp;
  lock.unlock();
  return newest_ms();
}

IoResult<std::int64_t> Segment::offset_before_timestamp(std::int64_t timestamp) const {
  const MutexLock lock(mutex_);
  const std::string path = path_locked(kTimes);
  if (auto done = times_.load(path); !done) return std::unexpected(done.error());
  // An entry names the first batch with its timestamp; all earlier batches have lower ones.
  const auto entry = times_.last_while(path, [&](const TimeEntry& at) { return at.timestamp <= timestamp; });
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
    const MutexLock lock(mutex_);
    if (indexes_changed_) return true;
  }
  const auto offsets =
      entries_ascend<OffsetEntry>(files_, path(kOffsets), [](const auto& one, const auto& next) {
        return one.relative_offset < next.relative_offset && one.position < next.position;
      });
  if (!offsets || !*offsets) return offsets;
  return entries_ascend<TimeEntry>(files_, path(kTimes), [](const auto& one, const auto& next) {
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
    const MutexLock lock(mutex_);
    offsets_.start_empty();
    times_.start_empty();
    for (const OffsetEntry& entry : offsets) offsets_.append(entry);
    for (const TimeEntry& entry : times) times_.append(entry);
    largest_ = largest;
    largest_known_ = largest_verified_ = indexes_changed_ = true;
    has_wrong_entry_ = false;
  }
  if (auto done = store_indexes(); !done) return done;
  return sync_indexes();
}

}  // namespace barnabas::storage
