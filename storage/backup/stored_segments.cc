#include "storage/backup/stored_segments.h"

#include <algorithm>

#include "storage/backup/committed_batches.h"
#include "storage/remote/restoration.h"
#include "storage/remote/store_scan.h"

namespace barnabas::storage {
namespace {

// Segments of different leaders may have other records at the same offsets. The epoch tells them apart.
StoreResult<void> align_with_point(ObjectStore& store, RemoteLog& remote, const BackedUpLog& log) {
  for (const RemoteSegment& segment : remote.all_with(log.from - 1)) {
    const auto later = std::ranges::lower_bound(segment.epochs, log.from, {}, &EpochEntry::start_offset);
    if (log.tiered_epoch >= 0 && later != segment.epochs.begin() &&
        std::prev(later)->epoch != log.tiered_epoch)
      continue;
    const auto prefix = PartitionObjects(store, remote.partition()).prefix(segment, log.start);
    if (!prefix) return std::unexpected(prefix.error());
    const auto epochs = prefix->epochs.entries();
    remote.align(log.start, segment.end, {epochs.begin(), epochs.end()});
    return {};
  }
  return corrupt(
      concat("The store lacks the segment of ", remote.partition().name, " with offset ", log.from - 1));
}

}  // namespace

StoreResult<StoredSegments> find_segments(ObjectStore& store, const RemotePartition& partition,
                                          const BackedUpLog* log) {
  const bool is_of_point = log != nullptr && log->leader_epoch >= 0;
  StoredSegments found;
  if (is_of_point) found = {log->start, log->from, {}};
  if (is_of_point && found.start >= found.end) return found;
  RemoteLog remote(partition);
  const auto stored = scan_partition(store, remote, is_of_point ? std::optional(log->start) : std::nullopt);
  if (!stored) return std::unexpected(stored.error());
  for (const RemoteSegment& event : missing_events(*stored, remote)) remote.apply(event);
  if (is_of_point) {
    if (auto done = align_with_point(store, remote, *log); !done) return std::unexpected(done.error());
  } else {
    const auto past = newest_prefix(store, remote);
    if (!past) return std::unexpected(past.error());
    if (*past) found = {(*past)->start, (*past)->end, {}};
  }
  for (auto one = remote.at_or_after(found.start); one && one->start < found.end;
       one = remote.at_or_after(one->end))
    found.segments.push_back(*one);
  return found;
}

StoreResult<void> read_segments(ObjectStore& store, const RemotePartition& partition,
                                const StoredSegments& stored, std::int64_t offset,
                                FunctionRef<StoreResult<void>(std::vector<records::BatchView>)> take) {
  constexpr std::int64_t kReadAtOnce = 4 << 20;
  const PartitionObjects objects(store, partition);
  offset = std::max(offset, stored.start);
  for (const RemoteSegment& segment : stored.segments) {
    if (segment.end <= offset) continue;
    if (segment.start > offset) break;
    for (std::int64_t position = 0, wanted = kReadAtOnce; position < segment.bytes;) {
      const std::int64_t rest = segment.bytes - position;
      const auto bytes = objects.records(segment, position, std::min(wanted, rest));
      if (!bytes) return std::unexpected(bytes.error());
      auto batches = leading_batches(bytes->view);
      if ((batches.empty() && wanted >= std::min(rest, Manifest::kMaxPartBytes)) ||
          !std::ranges::all_of(batches, &records::BatchView::crc_is_valid))
        return corrupt(objects.key(segment) + " has an invalid batch");
      wanted = batches.empty() ? 2 * wanted : kReadAtOnce;
      for (const records::BatchView& batch : batches) position += std::ssize(batch.bytes());
      std::erase_if(batches, [&stored](const auto& batch) { return batch.base_offset() >= stored.end; });
      if (auto done = take(std::move(batches)); !done) return done;
    }
    offset = segment.end;
  }
  if (offset < stored.end) return corrupt(concat("The store lacks offset ", offset, " of ", partition.name));
  return {};
}

}  // namespace barnabas::storage
