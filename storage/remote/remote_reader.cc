#include "storage/remote/remote_reader.h"

#include <algorithm>

#include "common/strings/text.h"
#include "storage/log/index_file.h"
#include "storage/log/log_tiering.h"
#include "storage/log/log_timestamps.h"
#include "storage/remote/index_cache.h"
#include "storage/remote/read_ahead.h"

namespace barnabas::storage {
namespace {

using records::BatchView;
using records::SplitOutcome;

constexpr std::int64_t kSearchedAtOnce = 1 << 20;
constexpr int kMaxSegmentsAhead = 32;
// A damaged length must not take all memory. This is more than socket.request.max.bytes usually allows.
constexpr std::int32_t kMaxRemoteBatch = 256 << 20;

// No CRC covers offset and epoch. After a gap, the next header confirms the offset.
bool is_sound(const BatchView& batch, ByteView rest, const RemoteSegment& segment, std::int64_t least) {
  if (batch.base_offset() < least || batch.next_offset() <= batch.base_offset() ||
      batch.next_offset() > segment.end)
    return false;
  if (batch.base_offset() > least && rest.size() >= sizeof(std::int64_t) &&
      load_be<std::int64_t>(rest.data()) < batch.next_offset())
    return false;
  return batch.leader_epoch() <= segment.epochs.back().epoch && batch.crc_is_valid();
}

// The sound batches at the start of `window`, without those that end before `offset`.
Stretch sound_batches(const SharedBytes& window, const RemoteSegment& segment, const RemotePlace& place,
                      std::int64_t offset) {
  Stretch stretch{.begin = place, .end = place, .memory_bytes = std::ssize(window.view)};
  records::BatchSplitter splitter(window.view);
  for (BatchView batch; splitter.next(batch) == SplitOutcome::kBatch;) {
    if (!is_sound(batch, window.view.subspan(splitter.position()), segment, stretch.end.offset)) break;
    stretch.end.position += static_cast<std::int64_t>(batch.size_in_bytes());
    stretch.end.offset = batch.next_offset();
    if (stretch.end.offset <= offset) stretch.begin = stretch.end;
  }
  stretch.batches = window.slice(static_cast<std::size_t>(stretch.begin.position - place.position),
                                 static_cast<std::size_t>(stretch.end.position - stretch.begin.position));
  return stretch;
}

// The last of the leading entries for which `is_before` holds. A lost or damaged index has none.
template <class Entry, class IsBefore>
StoreResult<Entry> last_entry(const IndexCache::Index& index, IsBefore is_before) {
  if (!index && index.error().kind == StoreError::Kind::kUnavailable) return std::unexpected(index.error());
  Entry last;
  for (std::size_t at = 0; index && at + Entry::kBytes <= (*index)->size(); at += Entry::kBytes) {
    const Entry entry = Entry::decode((*index)->data() + at);
    if (entry.relative_offset < last.relative_offset || !is_before(entry)) break;
    last = entry;
  }
  return last;
}

// Whether the bytes are only the beginning of a batch, as opposed to a damaged one.
bool is_cut_batch(ByteView bytes) {
  if (bytes.size() < records::kBatchHeaderBytes) return true;
  const auto batch = records::peek_batch(bytes, kMaxRemoteBatch);
  return batch.outcome == SplitOutcome::kBatch && batch.size > bytes.size();
}

bool has_transactions(ByteView batches) {
  records::BatchSplitter splitter(batches);
  for (BatchView batch; splitter.next(batch) == SplitOutcome::kBatch;)
    if (batch.is_transactional()) return true;
  return false;
}

}  // namespace

RemoteReader::RemoteReader(ObjectStore& store, RemoteLog& remote, const Log& log, ReaderCaches caches)
    : objects_(store, remote.partition()), remote_(remote), log_(log), caches_(caches) {
  align(remote, log);
}

void align(RemoteLog& remote, const Log& log) {
  const std::int64_t end = log.log_end_offset();  // first, so that the epochs cover it
  const std::vector<EpochEntry> epochs = log.epochs();
  remote.align(log.log_start_offset(), end, epochs);
}

StoreResult<void> RemoteReader::check_covered(std::int64_t from, std::int64_t until) const {
  const std::int64_t lacking = remote_.covered_until(from);
  if (lacking >= until) return {};
  const auto next = remote_.at_or_after(lacking);
  return std::unexpected(
      StoreError{StoreError::Kind::kMissing,
                 concat("__remote_log_metadata names no segment for the offsets ", lacking, " to ",
                        (next ? next->start : log_.local_start_offset()) - 1, " of ", log_.partition())});
}

StoreResult<Stretch> RemoteReader::read(std::int64_t offset, std::int64_t bytes,
                                        const RemotePlace& known) const {
  if (auto done = check_covered(offset, offset + 1); !done) return std::unexpected(done.error());
  const auto segment = remote_.at_or_after(offset);
  if (!segment || segment->start > offset) return unavailable("The segment was deleted meanwhile");
  auto stretch = read_in(*segment, offset, bytes, known);
  if (!stretch || !has_transactions(stretch->batches.view)) return stretch;
  const std::int64_t stable = log_.last_stable_offset();  // first, so that the aborts cover it
  if (stable < stretch->end.offset) stretch->undecided_from = stable;
  auto aborted = aborts(offset, stretch->end.offset);
  if (!aborted) return std::unexpected(aborted.error());
  stretch->aborted = std::move(*aborted);
  return stretch;
}

void RemoteReader::read_ahead(const RemotePlace& from, std::int64_t bytes) const {
  if (caches_.ahead == nullptr) return;
  bytes = std::min(bytes, caches_.ahead->reach_bytes());
  std::int64_t offset = from.offset;
  for (int count = 0; count < kMaxSegmentsAhead && bytes > 0 && offset < log_.local_start_offset(); ++count) {
    const auto segment = remote_.at_or_after(offset);
    // Where segments overlap, only the index has the position.
    if (!segment || (segment->id != from.segment && segment->start != offset)) return;
    const std::int64_t position = segment->id == from.segment ? from.position : 0;
    if (!caches_.ahead->request(objects_.key(*segment), position, position + bytes, segment->bytes)) return;
    bytes -= segment->bytes - position;
    offset = segment->end;
  }
}

IndexCache::Index RemoteReader::index_of(const RemoteSegment& segment, IndexKind kind) const {
  if (caches_.indexes != nullptr) return caches_.indexes->index(objects_, segment, kind);
  auto index = objects_.index(segment, kind);
  if (!index) return std::unexpected(index.error());
  return std::make_shared<const Buffer>(std::move(*index));
}

StoreResult<Stretch> RemoteReader::read_in(const RemoteSegment& segment, std::int64_t offset,
                                           std::int64_t bytes, const RemotePlace& known) const {
  if (known.segment == segment.id && known.offset <= offset) return read_on(segment, offset, bytes, known);
  if (offset > segment.start && segment.bytes > bytes) {
    const auto entry =
        last_entry<OffsetEntry>(index_of(segment, IndexKind::kOffsets), [&](const OffsetEntry& one) {
          return one.relative_offset <= offset - segment.start && one.position < segment.bytes;
        });
    if (!entry) return std::unexpected(entry.error());
    if (entry->position > 0) {
      auto stretch = read_on(segment, offset, bytes, {segment.id, entry->position, segment.start});
      // A wrong entry leads into a batch, or past the offset.
      if (stretch ? stretch->begin.position > entry->position ||
                        BatchView(stretch->batches.view).base_offset() <= offset
                  : stretch.error().kind != StoreError::Kind::kCorrupt)
        return stretch;
    }
  }
  return read_on(segment, offset, bytes, {segment.id, 0, segment.start});
}

StoreResult<Stretch> RemoteReader::read_on(const RemoteSegment& segment, std::int64_t offset,
                                           std::int64_t bytes, RemotePlace place) const {
  while (place.position < segment.bytes) {
    const std::int64_t left = segment.bytes - place.position;
    const auto window =
        caches_.ahead != nullptr
            ? caches_.ahead->take(objects_.key(segment), place.position, std::min(bytes, left))
            : objects_.records(segment, place.position, std::min(bytes, left));
    if (!window && window.error().kind != StoreError::Kind::kCorrupt) return std::unexpected(window.error());
    Stretch stretch = sound_batches(window.value_or(SharedBytes()), segment, place, offset);
    const auto keep_rest = [&] {
      if (caches_.ahead == nullptr || bytes >= left) return;
      const ByteView rest =
          window->view.subspan(static_cast<std::size_t>(stretch.end.position - place.position));
      if (is_cut_batch(rest)) caches_.ahead->put_back(objects_.key(segment), stretch.end.position, rest);
    };
    if (stretch.end.position > place.position) keep_rest();
    if (stretch.batches.size() > 0) return stretch;
    if (stretch.end.position > place.position) {
      place = stretch.end;
      continue;
    }
    const auto first = records::peek_batch(window ? window->view : ByteView(), kMaxRemoteBatch);
    const auto size = static_cast<std::int64_t>(first.size);
    if (first.outcome == SplitOutcome::kBatch && size > bytes && size <= left) {
      keep_rest();
      bytes = size + static_cast<std::int64_t>(sizeof(std::int64_t));
      continue;
    }
    if (caches_.ahead != nullptr) caches_.ahead->forget(objects_.key(segment));
    // The manifest tells if the segment is compressed or encrypted.
    if (const auto manifest = objects_.manifest(segment); !manifest) return std::unexpected(manifest.error());
    if (!window) return std::unexpected(window.error());
    return corrupt(
        concat(objects_.key(segment), " is damaged at byte ", place.position, ", offset ", place.offset));
  }
  return Stretch{.begin = place, .end = {segment.id, place.position, segment.end}};
}

// A marker may be in any later segment. The local ones come first, because retention may delete them.
StoreResult<std::vector<AbortedEntry>> RemoteReader::aborts(std::int64_t from, std::int64_t until) const {
  const bool was_damaged = log_.is_damaged();
  auto found = log_.tiering().local_aborts(from, until);
  if (!found) return unavailable(found.error().message);
  const std::int64_t local_start = log_.local_start_offset();
  std::int64_t needed_end = local_start;
  std::erase_if(*found, [needed_end](const AbortedEntry& entry) { return entry.last_offset < needed_end; });
  for (std::int64_t offset = from; offset < needed_end;) {
    const auto segment = remote_.next_with_aborts(offset);
    if (!segment || segment->start >= needed_end) break;
    const auto loaded = index_of(*segment, IndexKind::kTransactions);
    if (!loaded) return std::unexpected(loaded.error());
    const auto& index = *loaded;
    if (index->empty()) remote_.note_no_aborts(segment->id);
    for (std::size_t at = 0; at < index->size(); at += AbortedEntry::kBytes) {
      AbortedEntry entry;
      if (index->size() - at < AbortedEntry::kBytes || !AbortedEntry::decode(index->data() + at, entry) ||
          entry.last_offset < segment->start || entry.last_offset >= segment->end) {
        if (caches_.indexes != nullptr) caches_.indexes->forget(*segment, IndexKind::kTransactions);
        return corrupt(concat("The transaction index of ", objects_.key(*segment), " is damaged"));
      }
      if (entry.last_offset < offset || entry.last_offset >= needed_end) continue;
      if (entry.first_offset < until) found->push_back(entry);
      // Transactions that end later begin at or above this offset.
      if (entry.last_stable_offset >= until) needed_end = entry.last_offset;
    }
    offset = segment->end;
  }
  if (was_damaged && needed_end == local_start)
    return unavailable("The damaged local records may have the end of a transaction");
  if (auto done = check_covered(from, needed_end); !done) return std::unexpected(done.error());
  std::ranges::sort(*found, {}, &AbortedEntry::last_offset);
  return std::move(*found);
}

bool RemoteReader::may_have(std::int64_t timestamp) const {
  const auto segment = remote_.next_since(log_.log_start_offset(), timestamp);
  const std::int64_t end = log_.local_start_offset();
  return (segment && segment->start < end) || remote_.covered_until(log_.log_start_offset()) < end;
}

StoreResult<std::optional<TimestampOffset>> RemoteReader::search(std::int64_t timestamp) const {
  const std::int64_t local_start = log_.local_start_offset();
  for (std::int64_t offset = log_.log_start_offset();;) {
    const auto segment = remote_.next_since(offset, timestamp);
    if (auto done = check_covered(offset, segment ? std::min(segment->start, local_start) : local_start);
        !done)
      return std::unexpected(done.error());
    if (!segment || segment->start >= local_start) return std::nullopt;
    const auto look = [&] { return search_in(*segment, offset, timestamp); };
    auto found =
        caches_.indexes != nullptr ? caches_.indexes->searched(*segment, offset, timestamp, look) : look();
    if (!found || *found) return found;
    offset = segment->end;
  }
}

StoreResult<std::optional<TimestampOffset>> RemoteReader::search_in(const RemoteSegment& segment,
                                                                    std::int64_t offset,
                                                                    std::int64_t timestamp) const {
  const auto entry = last_entry<TimeEntry>(index_of(segment, IndexKind::kTimes), [&](const TimeEntry& one) {
    return one.timestamp < timestamp && one.relative_offset < segment.end - segment.start;
  });
  if (!entry) return std::unexpected(entry.error());
  for (RemotePlace place{.offset = std::max(offset, segment.start + entry->relative_offset)};
       place.offset < segment.end;) {
    const auto stretch = read_in(segment, place.offset, kSearchedAtOnce, place);
    if (!stretch) return std::unexpected(stretch.error());
    records::BatchSplitter splitter(stretch->batches.view);
    for (BatchView batch; splitter.next(batch) == SplitOutcome::kBatch;)
      if (batch.max_timestamp() >= timestamp)
        if (const auto record = first_record_since(batch, timestamp, offset)) return record;
    place = stretch->end;
  }
  return std::nullopt;
}

}  // namespace barnabas::storage
