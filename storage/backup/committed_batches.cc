#include "storage/backup/committed_batches.h"

#include <system_error>

#include "common/strings/text.h"
#include "records/record.h"

namespace barnabas::storage {

std::vector<records::BatchView> leading_batches(ByteView bytes) {
  std::vector<records::BatchView> batches;
  records::BatchSplitter splitter(bytes);
  for (records::BatchView batch; splitter.next(batch) == records::SplitOutcome::kBatch;)
    batches.push_back(batch);
  return batches;
}

bool lacks_offsets(std::span<const records::BatchView> batches, std::int64_t offset) {
  for (const records::BatchView& batch : batches) {
    if (batch.base_offset() > offset || batch.count() <= batch.last_offset_delta()) return true;
    offset = batch.next_offset();
  }
  return false;
}

bool is_commit_marker(const records::BatchView& batch) {
  if (!batch.is_control()) return false;
  records::BatchRecords walk(batch);
  const records::RecordView* record = walk.next();
  const auto marker = record != nullptr ? records::parse_end_transaction(*record) : std::nullopt;
  return marker && marker->committed;
}

StoreResult<Buffer> read_committed_batches(const Log& log, std::int64_t offset, std::int64_t max_bytes,
                                           std::int64_t until) {
  Buffer all;
  while (std::ssize(all) < max_bytes && (all.empty() || offset < until)) {
    const auto read = log.read(offset, max_bytes - std::ssize(all), all.empty(), ReadBound::kHighWatermark);
    if (!read) return unavailable(read.error().message);
    if (read->is_pending)
      return unavailable(concat("A segment of ", log.partition(), " has just left the disk"));
    if (read->records.empty()) break;
    Buffer part;
    try {
      part = read->records.to_buffer();
    } catch (const std::system_error& error) {
      return unavailable(concat(log.partition(), ": ", error.what()));
    }
    std::size_t sound = 0;
    for (const records::BatchView& batch : leading_batches(part)) {
      if (offset >= until && !(all.empty() && sound == 0)) {
        part.resize(sound);
        break;
      }
      // No checksum covers a batch's offset.
      if (!batch.crc_is_valid() || batch.next_offset() <= offset ||
          batch.next_offset() > log.log_end_offset() || (sound > 0 && batch.base_offset() < offset))
        break;
      sound += batch.size_in_bytes();
      offset = batch.next_offset();
    }
    if (sound < part.size()) {
      log.suspect(offset);
      return unavailable(concat("The batch at offset ", offset, " of ", log.partition(),
                                " is invalid, or has a format from before Kafka 0.11"));
    }
    if (all.empty())
      all = std::move(part);
    else
      all.insert(all.end(), part.begin(), part.end());
  }
  // The reads may have passed over a lost segment.
  if (log.is_damaged()) return unavailable(concat(log.partition(), " waits for its repair"));
  return all;
}

}  // namespace barnabas::storage
