#include "storage/compaction/log_cleaning.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "records/record.h"
#include "storage/compaction/batch_filter.h"
#include "storage/compaction/chunk_reader.h"
#include "storage/compaction/compacted_offsets.h"
#include "storage/compaction/segment_swap.h"
#include "storage/log/log_parts.h"

namespace barnabas::storage {
namespace {

const Logger cleaning_logger("storage.LogCleaner");
// The nice value of the threads that read records: on a busy machine, requests have priority.
constexpr int kNice = 10;

}  // namespace

LogCleaning::LogCleaning(Log& log, CleaningPlan plan, const CleaningLimits& limits, std::int64_t now_ms,
                         SettleSources settle, CleaningPace pace)
    : log_(log),
      plan_(std::move(plan)),
      limits_(limits),
      now_ms_(now_ms),
      settle_(std::move(settle)),
      pace_(std::move(pace)),
      config_(log.config()),
      keys_(limits.key_bytes, limits.load_factor, limits.secret, plan_.first_dirty) {}

StorageResult<CleaningReport> LogCleaning::run() {
  cleaning_logger.info("Cleaning ", log_.partition(), " from offset ", plan_.first_dirty, " to ", plan_.end);
  report_.first_dirty = plan_.first_dirty;
  if (auto done = collect_aborted(); !done) return std::unexpected(done.error());
  if (auto done = at_low_priority([this] { return build_map(); }); !done)
    return std::unexpected(done.error());
  report_.end = keys_.latest_offset() + 1;
  report_.map_utilization = static_cast<double>(keys_.size()) / static_cast<double>(keys_.capacity());
  const auto groups =
      group_segments(segments_between(plan_.view.segments, 0, report_.end), *config_, plan_.end);
  if (!groups) return std::unexpected(log_.parts().folder.report_io_error(groups.error()));
  if (auto done = proceed(0); !done) return std::unexpected(done.error());
  // The current state is sufficient: later batches are written after the range that is cleaned.
  for (const ActiveProducer& producer : log_.active_producers()) {
    LastRecord& last = producers_[producer.producer_id];
    last.epoch = static_cast<std::int16_t>(producer.producer_epoch);
    if (producer.last_data_offset >= 0) last.data_offset = producer.last_data_offset;
    if (const auto known = log_.find_producer(producer.producer_id); known && known->has_batches())
      last.repeatable_from = known->batches().front().last_offset;
  }
  epochs_ = log_.epochs();
  CleanedTransactions transactions;
  transactions.add_aborted(aborted_);
  for (const SegmentRun& group : *groups)
    if (auto done = clean_group(group, transactions); !done) return std::unexpected(done.error());
  if (auto done = finish_exchange(); !done) return std::unexpected(done.error());
  // Needed even if no segment was replaced: the records that now count as clean must survive a power loss.
  if (auto done = settle(); !done) return std::unexpected(done.error());
  return report_;
}

// A thread cannot raise its priority again, and its new threads inherit it. Syncs and replacements must keep
// the normal one: they hold mutexes of the log, for which flushes and a stop of the broker wait.
StorageResult<void> LogCleaning::at_low_priority(FunctionRef<StorageResult<void>()> work) const {
  const auto lowered = [work, caller = ::gettid()] {
    // On Linux this affects only one thread. If it is refused, the work has the normal priority.
    if (::gettid() != caller) (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kNice);
    return work();
  };
  return std::async(limits_.exchanges, lowered).get();
}

StorageResult<void> LogCleaning::collect_aborted() {
  for (const auto& segment : plan_.view.segments) {
    const auto entries = segment->aborted();
    if (!entries) return read_failure(*segment, entries.error());
    aborted_.insert(aborted_.end(), entries->begin(), entries->end());
  }
  return {};
}

StorageResult<void> LogCleaning::build_map() {
  CleanedTransactions transactions;
  for (const AbortedEntry& entry : aborted_)
    if (entry.last_offset >= plan_.first_dirty) transactions.add_aborted({&entry, 1});
  const auto dirty = segments_between(plan_.view.segments, plan_.first_dirty, plan_.end);
  keys_.update_latest_offset(plan_.first_dirty - 1);
  for (std::size_t i = 0; i < dirty.size(); ++i) {
    const auto more = map_segment(*dirty[i], transactions);
    if (!more) return std::unexpected(more.error());
    if (!*more) {
      cleaning_logger.info("Key map is full at offset ", keys_.latest_offset(), " of ", log_.partition(),
                           ": the rest is compacted next time (see log.cleaner.dedupe.buffer.size)");
      return {};
    }
    keys_.update_latest_offset((i + 1 < dirty.size() ? dirty[i + 1]->base_offset() : plan_.end) - 1);
  }
  return {};
}

StorageResult<bool> LogCleaning::map_segment(Segment& segment, CleanedTransactions& transactions) {
  const auto begin = segment.find(plan_.first_dirty, segment.size());
  if (!begin) return read_failure(segment, begin.error());
  if (!*begin) return true;
  auto file = segment.file();
  if (!file) return read_failure(segment, file.error());
  begin_offsets_of(segment);
  ChunkReader reader(**file, (*begin)->position, segment.size(), limits_.io_bytes, chunk_);
  for (;;) {
    const auto run = reader.next();
    if (!run) return read_failure(segment, run.error());
    if (run->empty()) return true;
    report_.map_bytes_read += static_cast<std::int64_t>(run->size());
    if (auto done = proceed(static_cast<std::int64_t>(run->size())); !done)
      return std::unexpected(done.error());
    records::BatchSplitter splitter(*run);
    records::BatchView batch;
    while (splitter.next(batch) == records::SplitOutcome::kBatch) {
      if (auto sound = check_offsets(batch); !sound) return std::unexpected(sound.error());
      const auto more = map_batch(batch, transactions);
      if (!more || !*more) return more;
    }
  }
}

StorageResult<bool> LogCleaning::map_batch(const records::BatchView& batch,
                                           CleanedTransactions& transactions) {
  // A damaged key, or a damaged marker, would remove other records.
  if (!batch.crc_is_valid()) return corrupt(batch.base_offset(), "its CRC is wrong");
  if (batch.is_control()) {
    transactions.on_control(batch);
  } else if (!transactions.on_data(batch)) {
    records::BatchRecords walk(batch, kNoLimits);
    if (!CompactedOffsets::fit(batch))
      return corrupt(batch.base_offset(), "it has more records than offsets");
    CompactedOffsets offsets(batch);
    while (const records::RecordView* record = walk.next()) {
      const std::int64_t offset = batch.base_offset() + offsets.next(record->offset_delta);
      if (record->key && offset >= plan_.first_dirty && !note(*record->key, offset)) return false;
    }
    if (!put_noted()) return false;
    if (walk.fault() != records::RecordFault::kNone)
      return corrupt(batch.base_offset(), records::record_fault_name(walk.fault()));
  }
  keys_.update_latest_offset(batch.last_offset());
  return true;
}

bool LogCleaning::note(ByteView key, std::int64_t offset) {
  noted_[noted_count_++] = {keys_.ask_for(key), offset};
  return noted_count_ < noted_.size() || put_noted();
}

// Returns false when the map is full.
bool LogCleaning::put_noted() {
  const std::size_t count = std::exchange(noted_count_, 0);
  for (std::size_t i = 0; i < count; ++i)
    if (!keys_.put(noted_[i].key, noted_[i].offset)) return false;
  return true;
}

StorageResult<void> LogCleaning::clean_group(const SegmentRun& group, CleanedTransactions& transactions) {
  auto output = std::make_unique<CleanedOutput>(log_);
  if (auto done = output->begin(group.front()->base_offset()); !done) return done;
  BatchFilter filter({.keys = keys_,
                      .producers = producers_,
                      .now_ms = now_ms_,
                      .delete_retention_ms = config_->delete_retention_ms,
                      .round_end = plan_.end,
                      .skipped_ms = log_.clock().skipped_ms(config_->delete_retention_ms),
                      .keeps_expired = limits_.keeps_expired,
                      .epochs = epochs_},
                     transactions);
  rewritten_in_group_ = gone_in_group_ = 0;
  const auto rewrite = [&]() -> StorageResult<void> {
    for (const auto& segment : group)
      if (auto done = clean_segment(*segment, filter, transactions, *output); !done) return done;
    return {};
  };
  if (auto done = at_low_priority(rewrite); !done) return done;
  report_.bytes_written += output->bytes();
  report_.records.records_read += filter.counts().records_read;
  report_.records.records_kept += filter.counts().records_kept;
  // Nothing changed in the segment, so it is not replaced.
  if (group.size() == 1 && rewritten_in_group_ == 0 && gone_in_group_ == 0) return {};
  if (auto done = finish_exchange(); !done) return done;
  if (auto done = proceed(0); !done) return done;  // a stop may have come during that wait
  exchanged_group_ = group;
  exchanged_output_ = std::move(output);
  exchange_ = std::async(limits_.exchanges, [this] { return exchange(); });
  return {};
}

StorageResult<void> LogCleaning::settle() {
  const auto once = std::exchange(settle_, nullptr);
  return once ? once() : StorageResult<void>();
}

StorageResult<void> LogCleaning::finish_exchange() {
  if (!exchange_.valid()) return {};
  const auto done = exchange_.get();
  exchanged_output_.reset();
  return done;
}

StorageResult<void> LogCleaning::exchange() {
  const SegmentRun& group = exchanged_group_;
  CleanedOutput& output = *exchanged_output_;
  const auto modified = group.back()->files().modified_ms();
  if (!modified) return read_failure(*group.back(), modified.error());
  if (auto done = output.finish(*modified); !done) return done;
  if (auto done = settle(); !done) return done;
  // The leader epochs were copied unchecked, so the first reads must check them.
  const auto is_unchecked = [](const SegmentPtr& one) { return !one->order().is_checked(0, one->size()); };
  if (std::ranges::any_of(group, is_unchecked))
    for (const SegmentPtr& segment : output.segments()) segment->order().distrust_first(segment->size());
  const auto replaced = replace_segments(log_, plan_.view, group, output.segments());
  if (!replaced) {
    // A replacement that has begun takes the log offline. Recovery needs its files.
    if (log_.is_offline()) output.release();
    return std::unexpected(replaced.error());
  }
  if (*replaced) {
    output.release();
    return {};
  }
  if (!allows_cleaning(log_, plan_.view)) return fail(StorageErrorCode::kClosed, "the log was changed");
  // Retention deleted some segments of the group meanwhile. The remaining ones hold records that later
  // records of the same key replace, so the group must not count as clean.
  const auto now = log_.cleaning_view().segments;
  const bool some_left = std::any_of(group.begin(), group.end(), [&](const auto& segment) {
    return std::find(now.begin(), now.end(), segment) != now.end();
  });
  if (some_left) return fail(StorageErrorCode::kClosed, "retention removed a part of what was cleaned");
  return {};
}

StorageResult<void> LogCleaning::clean_segment(Segment& segment, BatchFilter& filter,
                                               CleanedTransactions& transactions, CleanedOutput& output) {
  auto file = segment.file();
  if (!file) return read_failure(segment, file.error());
  ChunkReader reader(**file, 0, segment.size(), limits_.io_bytes, chunk_);
  begin_offsets_of(segment);
  for (;;) {
    const auto run = reader.next();
    if (!run) return read_failure(segment, run.error());
    // The result would have a sum that fits the damage. A check of the last batch compares the sums, too.
    if (run->empty() && segment.offsets_sum().value_or(offsets_sum_) != offsets_sum_)
      return corrupt(next_offset_ - 1, "it or an earlier batch has another offset than it had");
    if (run->empty()) return {};
    report_.bytes_read += static_cast<std::int64_t>(run->size());
    const std::int64_t before = output.bytes();
    if (auto done = clean_run(*run, filter, transactions, output); !done) return done;
    if (auto done = proceed(static_cast<std::int64_t>(run->size()) + output.bytes() - before); !done)
      return done;
  }
}

StorageResult<void> LogCleaning::clean_run(ByteView run, BatchFilter& filter,
                                           CleanedTransactions& transactions, CleanedOutput& output) {
  records::BatchSplitter splitter(run);
  records::BatchView batch;
  while (splitter.next(batch) == records::SplitOutcome::kBatch) {
    if (auto sound = check_offsets(batch); !sound) return sound;
    const bool was_mapped = batch.base_offset() >= plan_.first_dirty && batch.last_offset() < report_.end;
    if (!was_mapped && !batch.crc_is_valid()) return corrupt(batch.base_offset(), "its CRC is wrong");
    const auto fate = filter.filter(batch);
    if (!fate) return corrupt(batch.base_offset(), fate.error());
    StorageResult<void> added;
    switch (*fate) {
      case BatchFate::kGone:
        ++gone_in_group_;
        break;
      case BatchFate::kWhole:
        note_horizon(batch);
        added = output.add(batch);
        break;
      case BatchFate::kRewritten:
        ++rewritten_in_group_;
        note_horizon(records::BatchView(filter.rewritten()));
        added = output.add(std::move(filter.rewritten()));
        break;
    }
    if (!added) return added;
    for (const AbortedEntry& entry : transactions.take_kept_aborts())
      if (auto done = output.add_aborted(entry); !done) return done;
  }
  return output.write();
}

// Tombstones that stay dirty cannot expire yet.
void LogCleaning::note_horizon(const records::BatchView& kept) {
  if (kept.last_offset() < report_.end)
    report_.horizon_ms = std::min(report_.horizon_ms, tombstone_horizon_ms(kept));
}

void LogCleaning::begin_offsets_of(const Segment& segment) {
  offsets_sum_ = 0;
  next_offset_ = segment.base_offset();
  const auto next = std::ranges::upper_bound(plan_.view.segments, next_offset_, {}, &Segment::base_offset);
  segment_end_ = next == plan_.view.segments.end() ? next_offset_ : (*next)->base_offset();
}

// The CRC does not cover the offset. A wrong one would remove the record that really has it, or extend the
// cleaning to the active segment.
StorageResult<void> LogCleaning::check_offsets(const records::BatchView& batch) {
  if (batch.base_offset() < next_offset_ || batch.base_offset() >= segment_end_ ||
      batch.last_offset() >= segment_end_)
    return corrupt(std::min(next_offset_, segment_end_ - 1), "it or a neighbor has an offset out of order");
  next_offset_ = batch.next_offset();
  offsets_sum_ += static_cast<std::uint32_t>(batch.last_offset());
  return {};
}

StorageResult<void> LogCleaning::proceed(std::int64_t bytes) {
  if (!pace_(bytes) || !allows_cleaning(log_, plan_.view))
    return fail(StorageErrorCode::kClosed, concat("the cleaning of ", log_.partition(), " was stopped"));
  return {};
}

std::unexpected<StorageError> LogCleaning::read_failure(const Segment& segment, const IoError& error) const {
  // A truncation may have removed the data that was being read.
  if (!allows_cleaning(log_, plan_.view)) return fail(StorageErrorCode::kClosed, "the log was changed");
  if (error.code == EBADMSG) log_.suspect(segment.base_offset());
  if (error.code == EBADMSG || error.code == EINVAL)
    return fail(StorageErrorCode::kCorruptRecord, concat(segment.path(".log"), ": ", error.to_string()));
  return std::unexpected(log_.parts().folder.report_io_error(error));
}

std::unexpected<StorageError> LogCleaning::corrupt(std::int64_t offset, std::string_view why) const {
  if (!allows_cleaning(log_, plan_.view)) return fail(StorageErrorCode::kClosed, "the log was changed");
  log_.suspect(offset);
  return fail(StorageErrorCode::kCorruptRecord,
              concat("the batch at offset ", offset, " of ", log_.partition(), " cannot be read: ", why));
}

}  // namespace barnabas::storage
