#include "storage/log/producer_retries.h"

#include <algorithm>
#include <cerrno>
#include <ranges>

#include "common/strings/text.h"
#include "storage/log/batch_scanner.h"
#include "storage/log/removed_segments.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

std::optional<ProducerBatch> repeated_by(const Log& log, const records::BatchView& batch) {
  const MutexLock state(log.locks().state());
  const ProducerBatch* known = log.producers().state().find_duplicate(batch);
  return known == nullptr ? std::nullopt : std::optional(*known);
}

std::unexpected<StorageError> awaits_repair(const Log& log) {
  return fail(StorageErrorCode::kDamaged,
              concat(log.partition(), " cannot recognize a producer's retry until it is repaired"));
}

const Segment* segment_with(Log& log, std::int64_t offset) REQUIRES(log_writer) {
  const auto& segments = log.segment_list().for_writer();
  const auto above = std::ranges::upper_bound(segments, offset, {}, &Segment::base_offset);
  return above == segments.begin() ? nullptr : std::prev(above)->get();
}

// Whether the segment has a filler or a marker at the offset. A salvage puts these in place of lost records.
IoResult<bool> has_stand_in(const Segment& segment, std::int64_t producer_id, std::int64_t offset) {
  const auto found = segment.find(offset, segment.size());
  if (!found) return std::unexpected(found.error());
  if (!*found || (*found)->base_offset > offset) return false;  // A compaction has removed the batch.
  const auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  for (const auto depth : {BatchScanner::Depth::kHeaders, BatchScanner::Depth::kWhole}) {
    BatchScanner scanner(**file, (*found)->position, segment.size(), depth, records::kBatchHeaderBytes);
    const auto outcome = scanner.next();
    if (!outcome) return std::unexpected(outcome.error());
    if (*outcome != ScanOutcome::kBatch) break;
    const records::BatchView& batch = scanner.batch();
    if (batch.producer_id() == producer_id && !batch.is_control()) return false;
    if (!batch.is_control() && batch.count() > 0) break;
    // No checksum covers the offset of the batch.
    const auto next = scanner.peek_next().value_or(std::nullopt);
    if (next && next->base_offset < batch.next_offset()) break;
    if (depth == BatchScanner::Depth::kWhole && batch.crc_is_valid()) return true;
  }
  return std::unexpected(IoError{EBADMSG, "the batch is damaged"});
}

// Inside the known damage, a repair may still bring the batch back.
StorageResult<bool> was_given_up(Log& log, std::int64_t producer_id, std::int64_t offset)
    REQUIRES(log_writer) {
  const auto damage = log.damage();
  if (damage && damage->from <= offset && offset < damage->to) return false;
  const Segment* segment = segment_with(log, offset);
  if (segment == nullptr) return false;
  const auto is_replaced = has_stand_in(*segment, producer_id, offset);
  if (is_replaced) return *is_replaced;
  // A search cannot pass the damage before the batch.
  if (damage && is_replaced.error().code == EBADMSG && segment->base_offset() <= damage->to &&
      damage->to <= offset)
    return false;
  log.suspect(offset);
  return awaits_repair(log);
}

// Reads the batches that a snapshot lacks, and forgets what was given up from the sequence of `retry` on. The
// retry is then stored again, or is out of order if a later batch of its producer has stayed.
StorageResult<void> revise_window(Log& log, const records::BatchView& retry) REQUIRES(log_writer) {
  if (auto done = log.producers().recall(log.segment_list().for_writer()); !done)
    return log.folder().io_failure(done.error());
  const ProducerEntry entry = log.producers().find(retry.producer_id()).value_or(ProducerEntry());
  if (entry.epoch != retry.producer_epoch()) return {};
  for (const ProducerBatch& known : std::views::reverse(entry.batches())) {
    // Sequences have 31 bits, and wrap around.
    const bool is_earlier = ((std::int64_t{known.last_sequence} - retry.base_sequence()) & (1 << 30)) != 0;
    if (is_earlier) break;
    const auto is_lost = was_given_up(log, entry.producer_id, known.first_offset());
    if (!is_lost) return std::unexpected(is_lost.error());
    if (!*is_lost) continue;
    // A snapshot has only the last batch, so the retry may be of an earlier one in the same hole.
    const std::int64_t before = known.first_offset() - 1;
    const Segment* segment = segment_with(log, before);
    const bool has_lost_more =
        segment != nullptr && has_stand_in(*segment, entry.producer_id, before) == true;
    const MutexLock state(log.locks().state());
    log.producers().state().forget(entry.producer_id, known,
                                   has_lost_more ? retry.base_sequence() : known.first_sequence());
  }
  return {};
}

}  // namespace

StorageResult<void> prepare_for_retries(Log& log, std::span<const records::BatchView> batches,
                                        bool are_out_of_order) {
  if (std::ranges::none_of(batches, &records::BatchView::has_producer_id)) return {};
  // The damage is read before the batches, because a salvage ends it only after it has replaced them.
  const Damage damage = lacks_only_oldest(log) ? Damage() : log.damage().value_or(Damage());
  const bool lacks_records = damage.from < damage.to;
  bool has_duplicate = false;
  for (const records::BatchView& batch : batches) {
    auto known = repeated_by(log, batch);
    const StorageResult<bool> is_doubtful =
        known ? was_given_up(log, batch.producer_id(), known->first_offset()) : are_out_of_order;
    if (!is_doubtful) return std::unexpected(is_doubtful.error());
    if (*is_doubtful) {
      if (auto done = revise_window(log, batch); !done) return done;
      known = repeated_by(log, batch);
    }
    if (!known) continue;
    has_duplicate = true;
    // The repair may give the batch up.
    if (lacks_records && known->last_offset >= damage.from && known->first_offset() < damage.to)
      return awaits_repair(log);
  }
  if (lacks_records && !has_duplicate && (are_out_of_order || log.producers().may_miss_retries()))
    return awaits_repair(log);
  return {};
}

}  // namespace barnabas::storage
