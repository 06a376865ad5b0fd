// Segment: what the time index tells, and the repair of damaged indexes.
#include <cerrno>
#include <vector>

#include "storage/segment.h"

namespace barnabas::storage {
namespace {

constexpr std::string_view kOffsetIndex = ".index", kTimeIndex = ".timeindex";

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
  const std::string path = path_locked(kTimeIndex);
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
  const std::string path = path_locked(kTimeIndex);
  const auto last = times_.last(path);
  if (!last) return std::unexpected(last.error());
  if (*last && (*last)->timestamp > largest_.timestamp) return (*last)->timestamp;
  lock.unlock();
  return newest_ms();
}

IoResult<std::int64_t> Segment::offset_before_timestamp(std::int64_t timestamp) const {
  const MutexLock lock(mutex_);
  const std::string path = path_locked(kTimeIndex);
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
      entries_ascend<OffsetEntry>(files_, path(kOffsetIndex), [](const auto& one, const auto& next) {
        return one.relative_offset < next.relative_offset && one.position < next.position;
      });
  if (!offsets || !*offsets) return offsets;
  return entries_ascend<TimeEntry>(files_, path(kTimeIndex), [](const auto& one, const auto& next) {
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
