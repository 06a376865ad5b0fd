#include "storage/backup/stored_segments.h"

#include <algorithm>

#include "storage/remote/restoration.h"
#include "storage/remote/store_scan.h"

namespace barnabas::storage {
namespace {

std::int32_t epoch_in(std::span<const EpochEntry> epochs, std::int64_t offset) {
  const auto later = std::ranges::upper_bound(epochs, offset, {}, &EpochEntry::start_offset);
  return later == epochs.begin() ? -1 : std::prev(later)->epoch;
}

// Goes back from the segment that the point names. After an unclean election, other segments have other
// records in other epochs. After a start on older disks they have the same epochs, but were written earlier.
StoreResult<std::vector<RemoteSegment>> chain_of_point(const PartitionObjects& objects,
                                                       const StoredPartition& stored,
                                                       const BackedUpLog& log) {
  std::vector<RemoteSegment> chain;
  std::vector<EpochEntry> epochs{{log.tiered_epoch, log.from - 1}};
  std::int64_t before_ms = INT64_MAX;
  for (std::int64_t end = log.from; end > log.start;) {
    const auto rank = [&](const RemoteSegment& one) {
      const std::int64_t last = std::min(one.end, end) - 1, written_ms = stored.times_ms.at(one.id);
      const std::int32_t epoch = epoch_in(epochs, last);
      return std::tuple(one.start < end && (epoch < 0 || epoch == epoch_in(one.epochs, last)),
                        one.id == log.tiered_last, last, one.end == end, written_ms <= before_ms, written_ms);
    };
    const auto best = std::ranges::max_element(stored.segments, {}, rank);
    if (best == stored.segments.end() || !std::get<0>(rank(*best))) break;
    if (chain.empty()) {
      const auto prefix = objects.prefix(*best, log.start);
      if (!prefix && prefix.error().kind == StoreError::Kind::kUnavailable)
        return std::unexpected(prefix.error());
      if (prefix) epochs.assign(prefix->epochs.entries().begin(), prefix->epochs.entries().end());
    }
    chain.push_back(*best);
    before_ms = stored.times_ms.at(best->id);
    end = best->start;
  }
  std::ranges::reverse(chain);
  return chain;
}

// For one thread. The references outlive the object.
struct SegmentReading {
  FunctionRef<StoreResult<void>(std::vector<records::BatchView>)> take;
  FunctionRef<StoreResult<void>(LostOffsets)> lack;
  std::int64_t next = 0;
  bool has_skipped = false;

  StoreResult<void> lose_until(std::int64_t offset) {
    const std::int64_t from = std::exchange(next, std::max(next, offset));
    return from < offset ? lack({from, offset}) : StoreResult<void>();
  }

  // Returns the bytes that it is done with. A batch may continue in the `more` bytes after these.
  StoreResult<std::size_t> scan(ByteView bytes, std::size_t more, const RemoteSegment& segment,
                                std::int64_t until) {
    std::vector<records::BatchView> batches;
    std::size_t at = 0;
    while (at < bytes.size() && (more == 0 || bytes.size() - at >= records::kBatchHeaderBytes)) {
      const ByteView rest = bytes.subspan(at);
      const records::BatchPeek peek = records::peek_batch(rest, Manifest::kMaxPartBytes);
      const bool may_fit = peek.outcome == records::SplitOutcome::kBatch && peek.size <= rest.size() + more &&
                           records::BatchView(rest).base_offset() >= segment.start &&
                           records::BatchView(rest).next_offset() <= segment.end;
      if (may_fit && peek.size > rest.size()) break;
      if (!may_fit || !records::BatchView(rest).crc_is_valid()) {
        has_skipped = true;
        ++at;
        continue;
      }
      const records::BatchView batch(rest);
      at += peek.size;
      if (std::exchange(has_skipped, false)) {
        auto done = take(std::exchange(batches, {}));
        if (done) done = lose_until(std::min(batch.base_offset(), until));
        if (!done) return std::unexpected(done.error());
      }
      if (batch.next_offset() <= next || batch.base_offset() >= until) continue;
      batches.push_back(batch);
      next = batch.next_offset();
    }
    if (auto done = take(std::move(batches)); !done) return std::unexpected(done.error());
    return at;
  }
};

}  // namespace

StoreResult<StoredSegments> find_segments(ObjectStore& store, const RemotePartition& partition,
                                          const BackedUpLog* log) {
  const bool is_of_point = log != nullptr && log->leader_epoch >= 0;
  if (is_of_point && log->start >= log->from) return StoredSegments{log->start, log->from, {}};
  RemoteLog remote(partition);
  const auto stored = scan_partition(store, remote, is_of_point ? std::optional(log->start) : std::nullopt);
  if (!stored) return std::unexpected(stored.error());
  if (is_of_point) {
    auto chain = chain_of_point(PartitionObjects(store, partition), *stored, *log);
    if (!chain) return std::unexpected(chain.error());
    return StoredSegments{log->start, log->from, std::move(*chain)};
  }
  for (const RemoteSegment& event : missing_events(*stored, remote)) remote.apply(event);
  const auto past = newest_prefix(store, remote);
  if (!past) return std::unexpected(past.error());
  StoredSegments found;
  if (*past) found = {(*past)->start, (*past)->end, {}};
  for (auto one = remote.at_or_after(found.start); one && one->start < found.end;
       one = remote.at_or_after(one->end))
    found.segments.push_back(*one);
  return found;
}

StoreResult<void> read_segments(ObjectStore& store, const RemotePartition& partition,
                                const StoredSegments& stored, std::int64_t offset,
                                FunctionRef<StoreResult<void>(std::vector<records::BatchView>)> take,
                                FunctionRef<StoreResult<void>(LostOffsets)> lack) {
  constexpr std::int64_t kReadAtOnce = 4 << 20;
  const PartitionObjects objects(store, partition);
  SegmentReading reading{take, lack, std::max(offset, stored.start)};
  for (std::size_t i = 0; i < stored.segments.size(); ++i) {
    const RemoteSegment& segment = stored.segments[i];
    const std::int64_t until =
        std::min(segment.end, i + 1 < stored.segments.size() ? stored.segments[i + 1].start : stored.end);
    if (until <= reading.next) continue;
    if (auto done = reading.lose_until(segment.start); !done) return done;
    for (std::int64_t position = 0, wanted = kReadAtOnce; position < segment.bytes;) {
      const std::int64_t size = std::min(wanted, segment.bytes - position);
      const auto bytes = objects.records(segment, position, size);
      if (!bytes) return std::unexpected(bytes.error());
      const auto used = reading.scan(bytes->view, static_cast<std::size_t>(segment.bytes - position - size),
                                     segment, until);
      if (!used) return std::unexpected(used.error());
      wanted = *used == 0 ? 2 * wanted : kReadAtOnce;
      position += static_cast<std::int64_t>(*used);
    }
    if (!std::exchange(reading.has_skipped, false)) reading.next = std::max(reading.next, until);
  }
  return reading.lose_until(stored.end);
}

}  // namespace barnabas::storage
