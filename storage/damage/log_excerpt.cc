#include "storage/damage/log_excerpt.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "common/hashing/crc32c.h"
#include "common/strings/text.h"
#include "records/record.h"
#include "storage/compaction/batch_filter.h"
#include "storage/compaction/compacted_offsets.h"
#include "storage/compaction/key_hash.h"
#include "storage/log/log_tiering.h"

namespace barnabas::storage {
namespace {

std::pair<std::int64_t, std::int64_t> place_of_abort(const AbortedEntry& entry) {
  return {entry.producer_id, entry.last_offset};
}

RecordFingerprint print_of(const records::BatchView& batch, const records::RecordView& record,
                           std::uint64_t secret) {
  using enum RecordFingerprint::Kind;
  const ByteView key = record.key.value_or(ByteView());
  return {.key = hash_key({secret, ~secret}, key).low,
          .content = crc32c(record.value.value_or(ByteView()), crc32c(key)),
          .producer_id = batch.is_transactional() ? batch.producer_id() : -1,
          .kind = batch.is_control() ? kMarker
                  : !record.key      ? kWithoutKey
                  : record.value     ? kValue
                                     : kTombstone};
}

}  // namespace

StorageResult<LogExcerpt> LogExcerpt::read(const Log& log, std::int64_t from, std::int64_t to,
                                           std::int64_t max_bytes) {
  LogExcerpt excerpt;
  excerpt.from_ = excerpt.to_ = from;
  while (excerpt.to_ < to) {
    // With this bound, a log asks no object store.
    const auto part =
        log.read(excerpt.to_, max_bytes - excerpt.bytes_read(), excerpt.batches_.empty(), ReadBound::kLogEnd);
    if (!part) return std::unexpected(part.error());
    if (part->next_offset <= excerpt.to_) break;
    try {
      const Buffer bytes = part->records.to_buffer();
      excerpt.batches_.insert(excerpt.batches_.end(), bytes.begin(), bytes.end());
    } catch (const std::system_error& error) {
      return fail(StorageErrorCode::kIo, error.what());
    }
    excerpt.to_ = std::min(part->next_offset, to);
  }
  auto aborts = log.tiering().local_aborts(from, excerpt.to_);
  if (!aborts) return std::unexpected(aborts.error());
  excerpt.aborts_ = std::move(*aborts);
  std::ranges::sort(excerpt.aborts_, {}, place_of_abort);
  return excerpt;
}

std::vector<records::BatchView> LogExcerpt::batches() const {
  std::vector<records::BatchView> all;
  records::BatchSplitter splitter(batches_);
  for (records::BatchView batch;
       splitter.next(batch) == records::SplitOutcome::kBatch && batch.base_offset() < to_;)
    all.push_back(batch);
  return all;
}

std::uint64_t LogExcerpt::digest() const {
  std::uint64_t digest = 0;
  for (const records::BatchView& batch : batches()) {
    const ByteView crc = batch.bytes().subspan(records::position::kCrc, sizeof batch.crc());
    digest = hash_key({digest, static_cast<std::uint64_t>(batch.base_offset())}, crc).low;
  }
  return digest;
}

StorageResult<RecordFingerprints> LogExcerpt::prints(std::uint64_t secret) const {
  RecordFingerprints prints{to_};
  for (const records::BatchView& batch : batches()) {
    const auto corrupt = [&batch] {
      return fail(StorageErrorCode::kCorruptRecord,
                  concat("the batch at offset ", batch.base_offset(), " cannot be read"));
    };
    if (!batch.crc_is_valid() || !CompactedOffsets::fit(batch)) return corrupt();
    const auto abort = std::ranges::lower_bound(aborts_, std::pair(batch.producer_id(), batch.base_offset()),
                                                {}, place_of_abort);
    const bool is_aborted = batch.is_transactional() && !batch.is_control() && abort != aborts_.end() &&
                            abort->producer_id == batch.producer_id() &&
                            abort->first_offset <= batch.last_offset();
    records::BatchRecords walk(batch, kNoLimits);
    CompactedOffsets offsets(batch);
    while (const records::RecordView* record = walk.next()) {
      const std::int64_t offset = batch.base_offset() + offsets.next(record->offset_delta);
      if (offset < from_) continue;
      if (offset >= to_ || prints.records.size() == kMaxPrints) {
        prints.to = std::min(offset, to_);
        return prints;
      }
      RecordFingerprint& print = prints.records.emplace_back(print_of(batch, *record, secret));
      print.offset = offset;
      print.is_aborted = is_aborted;
    }
    if (walk.fault() != records::RecordFault::kNone) return corrupt();
  }
  return prints;
}

}  // namespace barnabas::storage
