#include "storage/backup/log_download.h"

#include <algorithm>

#include "storage/backup/committed_batches.h"
#include "storage/backup/stored_segments.h"
#include "storage/damage/log_repair.h"
#include "storage/log/log_parts.h"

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
    return log_.store_inventory();
  });
}

StoreResult<void> LogDownload::add_segments(const RemotePartition& source, const BackedUpLog* backup) {
  const auto stored = find_segments(store_, source, backup);
  if (!stored) return std::unexpected(stored.error());
  if (auto done = append({}, stored->start); !done) return done;
  return read_segments(
      store_, source, *stored, log_.log_end_offset(),
      [&](auto batches) { return append(std::move(batches), stored->start); },
      [&](LostOffsets lost) { return lose(lost, stored->start); });
}

// Each open transaction may have been aborted there, and must not commit with the producer's next one.
StoreResult<void> LogDownload::lose(LostOffsets lost, std::int64_t start) {
  LogRepair(log_).note_loss({lost.first, lost.second, "the backup lacks them"});
  log_.parts().health.report_damage();
  const std::int32_t epoch = std::max(log_.latest_epoch(), 0);
  std::vector<ChunkEntry::Marker> aborts;
  for (const ActiveProducer& producer : log_.active_producers())
    if (producer.transaction_start_offset >= 0 && lost.first < lost.second)
      aborts.push_back(
          {--lost.second, producer.producer_id, static_cast<std::int16_t>(producer.producer_epoch)});
  Buffer batches;
  add_fillers(batches, lost, epoch);
  for (; !aborts.empty(); aborts.pop_back()) add_marker(batches, aborts.back(), epoch);
  return append(leading_batches(batches), start);
}

WantedRuns LogDownload::want(const PartitionById& source, const BackedUpLog& backup) {
  StoreResult<void> outcome = append({}, backup.start);
  const std::int64_t end = log_.log_end_offset(), start = backup.start;
  if (const std::int64_t first =
          backup.runs.empty() ? backup.from : std::min(backup.from, backup.runs[0].start);
      outcome && end < first)
    outcome =
        corrupt(concat("The store lacks the offsets ", end, " to ", first - 1, " of ", log_.partition()));
  return {source,
          backup.runs,
          end,
          [this, start](const UnpackedChunk& chunk) { return append(leading_batches(chunk.batches), start); },
          [this, start](LostOffsets lost) { return lose(lost, start); },
          std::move(outcome)};
}

}  // namespace barnabas::storage
