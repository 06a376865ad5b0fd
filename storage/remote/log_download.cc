#include "storage/remote/log_download.h"

#include <algorithm>

#include "storage/damage/log_repair.h"
#include "storage/remote/restoration.h"
#include "storage/remote/store_scan.h"

namespace barnabas::storage {

StoreResult<void> LogDownload::change(Change step) {
  const auto done = guard_(step);
  return done ? StoreResult<void>() : unavailable(done.error().message);
}

StoreResult<void> LogDownload::skip(const RemotePrefix& prefix) {
  if (std::max(prefix.start, prefix.end) <= log_.log_end_offset()) return {};
  return change([&] { return log_.tiering().continue_after(prefix); });
}

// Also moves the log's start to `start`, which may be inside the first batch.
StoreResult<void> LogDownload::append(std::vector<records::BatchView> batches, std::int64_t start) {
  return change([&]() -> StorageResult<void> {
    start = std::max(start, log_.log_start_offset());
    if (start > log_.log_end_offset())
      if (auto done = log_.truncate_fully_and_start_at(start); !done) return done;
    std::erase_if(batches,
                  [this](const auto& batch) { return batch.next_offset() <= log_.log_end_offset(); });
    if (auto done = append_copies(log_, batches); !done || start <= log_.log_start_offset()) return done;
    log_.raise_high_watermark(start);
    if (auto done = log_.delete_records_before(start); !done) return std::unexpected(done.error());
    return log_.inventory().store();
  });
}

StoreResult<void> LogDownload::add_segments(const RemotePartition& source) {
  constexpr std::int64_t kReadAtOnce = 4 << 20;
  RemoteLog remote(source);
  const auto stored = scan_partition(store_, remote);
  if (!stored) return std::unexpected(stored.error());
  for (const RemoteSegment& event : missing_events(*stored, remote)) remote.apply(event);
  const auto past = newest_prefix(store_, remote);
  if (!past) return std::unexpected(past.error());
  if (!*past) return {};
  if (auto done = append({}, (*past)->start); !done) return done;
  const PartitionObjects objects(store_, source);
  for (std::int64_t offset = log_.log_end_offset(); offset < (*past)->end;) {
    const auto segment = remote.at_or_after(offset);
    if (!segment || segment->start > offset)
      return corrupt(concat("The store lacks offset ", offset, " of ", source.name));
    for (std::int64_t position = 0, wanted = kReadAtOnce; position < segment->bytes;) {
      const std::int64_t rest = segment->bytes - position;
      const auto bytes = objects.records(*segment, position, std::min(wanted, rest));
      if (!bytes) return std::unexpected(bytes.error());
      const auto batches = leading_batches(bytes->view);
      if ((batches.empty() && wanted >= std::min(rest, Manifest::kMaxPartBytes)) ||
          !std::ranges::all_of(batches, &records::BatchView::crc_is_valid))
        return corrupt(objects.key(*segment) + " has an invalid batch");
      wanted = batches.empty() ? 2 * wanted : kReadAtOnce;
      for (const records::BatchView& batch : batches) position += std::ssize(batch.bytes());
      if (auto done = append(batches, (*past)->start); !done) return done;
    }
    offset = segment->end;
  }
  return {};
}

StoreResult<void> LogDownload::add_pieces(const std::string& folder, const BackedUpLog& backup) {
  if (auto done = append({}, backup.start); !done) return done;
  for (const BackupPiece& piece : backup.pieces) {
    const std::int64_t end = log_.log_end_offset();
    if (piece.end <= end) continue;
    if (piece.start > end)
      return corrupt(
          concat("The store lacks the offsets ", end, " to ", piece.start - 1, " of ", log_.partition()));
    const auto bytes = read_piece(store_, folder, piece);
    if (!bytes) return std::unexpected(bytes.error());
    if (auto done = append(leading_batches(*bytes), backup.start); !done) return done;
  }
  return {};
}

}  // namespace barnabas::storage
