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

// Whether the segment has another batch than this producer's at the offset. Only a salvage puts one there.
IoResult<bool> has_other_batch(const Segment& segment, std::int64_t producer_id, std::int64_t offset) {
  const auto found = segment.find(offset, segment.size());
  if (!found) return std::unexpected(found.error());
  if (!*found || (*found)->base_offset > offset) return false;  // A compaction has removed it.
  const auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  for (const auto depth : {BatchScanner::Depth::kHeaders, BatchScanner::Depth::kWhole}) {
    BatchScanner scanner(**file, (*found)->position, segment.size(), depth, records::kBatchHeaderBytes);
    if (scanner.next() != ScanOutcome::kBatch) break;
    if (scanner.batch().producer_id() == producer_id && !scanner.batch().is_control()) return false;
    if (depth == BatchScanner::Depth::kWhole && scanner.batch().crc_is_valid()) return true;
  }
  return std::unexpected(IoError{EBADMSG, "the batch is damaged"});
}

// Inside the known damage, a repair may still bring the batch back.
StorageResult<bool> was_given_up(Log& log, std::int64_t producer_id, std::int64_t offset)
    REQUIRES(log_writer) {
  if (const auto damage = log.damage(); damage && damage->from <= offset && offset < damage->to) return false;
  const auto& segments = log.segment_list().for_writer();
  const auto above = std::ranges::upper_bound(segments, offset, {}, &Segment::base_offset);
  if (above == segments.begin()) return false;
  if (const auto is_other = has_other_batch(**std::prev(above), producer_id, offset)) return *is_other;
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
    const MutexLock state(log.locks().state());
    if (*is_lost) log.producers().state().forget(entry.producer_id, known);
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
    // It would be acknowledged even if the followers got a filler in its place.
    if (lacks_records && known->last_offset >= std::max(damage.from, log.high_watermark()) &&
        known->first_offset() < damage.to)
      return awaits_repair(log);
  }
  if (lacks_records && !has_duplicate && (are_out_of_order || log.producers().may_miss_retries()))
    return awaits_repair(log);
  return {};
}

}  // namespace barnabas::storage
