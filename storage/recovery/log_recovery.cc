#include "storage/recovery/log_recovery.h"

#include <algorithm>
#include <cerrno>

#include "common/logging.h"
#include "common/resources/side_by_side.h"
#include "common/strings/text.h"
#include "storage/damage/salvage.h"
#include "storage/log/log_parts.h"
#include "storage/recovery/kept_batches.h"

namespace barnabas::storage {
namespace {

const Logger recovery_logger("storage.LogLoader");

}  // namespace

LogLoader::Recovery::Recovery(LogLoader& loader, std::size_t first)
    : loader_(loader),
      log_(loader.log_),
      first_(first),
      segments_(log_.parts().segments.copy()),
      next_(first),
      turn_(first),
      kept_(segments_.size()) {}

StorageResult<std::size_t> LogLoader::Recovery::run() {
  const std::size_t wanted = static_cast<std::size_t>(std::max(1, loader_.options_.recovery_threads));
  run_side_by_side(std::min(wanted, segments_.size() - first_), [this] { work(); });
  const MutexLock lock(mutex_);
  if (error_) return std::unexpected(*error_);
  return kept_;
}

// Threads take segments in order. The thread of the earliest unfinished segment never waits, so there is no
// deadlock.
void LogLoader::Recovery::work() {
  for (std::size_t index; (index = next_.fetch_add(1)) < segments_.size();) {
    Scan scan;
    scan.index = index;
    scan.segment = segments_[index];
    const auto done = recover(scan);
    const MutexLock lock(mutex_);
    if (!done && !error_) error_ = done.error();
    if (!done) kept_ = 0;
    if (index >= kept_) break;
    turn_ = std::max(turn_, index + 1);
    done_.notify_all();
  }
  done_.notify_all();
}

void LogLoader::Recovery::end_log_at(std::size_t segments) {
  const MutexLock lock(mutex_);
  kept_ = std::min(kept_, segments);
  done_.notify_all();
}

StorageResult<void> LogLoader::Recovery::recover(Scan& scan) {
  if (auto done = read(scan); !done) return done;
  if (!scan.joined) {
    const auto joined = join(scan);
    if (!joined) return std::unexpected(joined.error());
    if (!*joined) return {};
  }
  return finish(scan);
}

StorageResult<void> LogLoader::Recovery::read(Scan& scan) {
  Segment& segment = *scan.segment;
  segment.reset_indexes();
  segment.set_durable(false);
  scan.end_offset = segment.base_offset();
  auto file = segment.file();
  if (!file) return log_.parts().folder.io_failure(file.error());
  KeptBatches batches(**file, loader_.stored(segments_, scan.index), 0, segment.base_offset());
  while (scan.fault.empty()) {
    const auto batch = batches.next();
    if (!batch && batch.error().code == ENOTSUP)
      return fail(
          StorageErrorCode::kUnsupportedFormat,
          concat(segment.path(".log"), " holds message sets of magic 0 or 1, which are not supported"));
    if (!batch) return log_.parts().folder.io_failure(batch.error());
    scan.good_bytes = batches.position();
    scan.fault = batches.fault();
    if (*batch == nullptr) break;
    const auto noted = segment.note_batch(batches.position(), std::ssize((*batch)->bytes()),
                                          (*batch)->last_offset(), (*batch)->max_timestamp());
    if (!noted) return log_.parts().folder.io_failure(noted.error());
    scan.end_offset = batches.next_offset();
    if (auto done = note(scan, **batch); !done) return done;
  }
  return {};
}

StorageResult<void> LogLoader::Recovery::note(Scan& scan, const records::BatchView& batch) {
  if (scan.first_last < 0) scan.first_last = batch.last_offset();
  if (!scan.epochs.empty() && batch.leader_epoch() == scan.epochs.back().entry.epoch)
    scan.epochs.back().is_confirmed = true;
  else if (batch.leader_epoch() >= 0)
    scan.epochs.push_back({{batch.leader_epoch(), batch.base_offset()}});
  if (!batch.has_producer_id()) return {};
  if (scan.joined) {
    if (auto done = loader_.producers_.replay_batch(batch, scan.segment.get()); !done)
      return log_.parts().folder.io_failure(done.error());
    return {};
  }
  const ByteView bytes = batch.is_control() ? batch.bytes() : batch.bytes().first(records::kBatchHeaderBytes);
  scan.producers.insert(scan.producers.end(), bytes.begin(), bytes.end());
  if (scan.producers.size() < loader_.options_.recovery_notes_bytes) return {};
  const auto joined = join(scan);
  if (!joined) return std::unexpected(joined.error());
  // The segment is after the end of the log: none of its records count.
  if (!*joined) scan.joined = true, scan.fault = "the segment is after the end of the log";
  return {};
}

StorageResult<bool> LogLoader::Recovery::join(Scan& scan) {
  {
    ReleasableLock lock(mutex_);
    done_.wait(lock, [&]() REQUIRES(mutex_) { return turn_ == scan.index || kept_ <= scan.index; });
    if (kept_ <= scan.index) return false;
  }
  log_.parts().locks.writer().assume_locked();  // by the thread that called run()
  scan.joined = true;
  Segment& segment = *scan.segment;
  const std::int64_t base = segment.base_offset();
  if (scan.index > first_ && base > loader_.end_offset_ && !loader_.accepts_gap_before(base)) {
    end_log_at(scan.index);
    return false;
  }
  loader_.end_offset_ = std::max(loader_.end_offset_, base);
  log_.parts().producers.set_end_offset(loader_.end_offset_);
  if (scan.index > first_)
    if (auto done = log_.parts().producers.take_snapshot(base); !done) return std::unexpected(done.error());
  if (scan.first_last >= 0 && scan.first_last < loader_.end_offset_) {
    // The segment begins below the end of the previous one.
    segment.reset_indexes();
    scan.fault = "offsets do not continue the log";
    scan.good_bytes = 0;
    scan.end_offset = loader_.end_offset_;
    scan.epochs.clear();
    scan.producers.clear();
    return true;
  }
  if (auto done = apply_producers(scan); !done) return std::unexpected(done.error());
  return true;
}

StorageResult<void> LogLoader::Recovery::apply_producers(Scan& scan) {
  ByteView left(scan.producers);
  while (!left.empty()) {
    const records::BatchView head(left.first(records::kBatchHeaderBytes));
    const std::size_t size = head.is_control() ? head.size_in_bytes() : records::kBatchHeaderBytes;
    if (auto done = loader_.producers_.replay_batch(records::BatchView(left.first(size)), scan.segment.get());
        !done)
      return log_.parts().folder.io_failure(done.error());
    left = left.subspan(size);
  }
  Buffer().swap(scan.producers);
  return {};
}

StorageResult<void> LogLoader::Recovery::finish(Scan& scan) {
  Segment& segment = *scan.segment;
  {
    const MutexLock lock(mutex_);
    if (kept_ <= scan.index) return {};
  }
  {
    const MutexLock state(log_.parts().locks.state());
    for (const auto& [entry, is_confirmed] : scan.epochs) {
      const auto latest = log_.parts().epochs.cache().latest();
      // A single batch with a lower epoch may be damaged.
      if (!latest || entry.epoch > latest->epoch ||
          (is_confirmed && entry.start_offset > latest->start_offset))
        log_.parts().epochs.assign(entry.epoch, entry.start_offset);
    }
  }
  loader_.end_offset_ = std::max(loader_.end_offset_, scan.end_offset);
  if (scan.fault.empty()) {
    // Writes the indexes of closed segments; those of the active segment stay in memory.
    if (scan.index + 1 < segments_.size())
      if (auto done = segment.store_indexes(); !done) return log_.parts().folder.io_failure(done.error());
    return {};
  }
  recovery_logger.warn("Removing ", segment.size() - scan.good_bytes, " bytes from ", segment.path(".log"),
                       " at position ", scan.good_bytes, ", offset ", loader_.end_offset_, ": ", scan.fault);
  auto file = segment.file();
  if (!file) return log_.parts().folder.io_failure(file.error());
  // A full disk must not keep the log from opening.
  if (auto done = set_aside(log_.files(), log_.directory(), loader_.end_offset_, **file, scan.good_bytes,
                            segment.size());
      !done && !done.error().is_no_space())
    return log_.parts().folder.io_failure(done.error());
  if (auto truncated = (*file)->truncate(scan.good_bytes); !truncated)
    return log_.parts().folder.io_failure(truncated.error());
  log_.parts().segments.subtract_bytes(segment.size() - scan.good_bytes);
  segment.set_size(scan.good_bytes);
  segment.order().truncate(scan.good_bytes);
  end_log_at(scan.index + 1);
  return {};
}

}  // namespace barnabas::storage
