#include "storage/log/log_producers.h"

#include <numeric>
#include <unordered_map>

#include "storage/log/batch_scanner.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

// Batches that were in flight when the broker stopped are at the end of the log.
constexpr std::int64_t kLookBackBytes = 64 << 20;
constexpr std::size_t kRecallWindowBytes = 256 << 10;

// The lowest offset whose entry in the index is at or after `position`, but at most `end`.
std::int64_t offset_at(const Segment& segment, std::int64_t position, std::int64_t end) {
  std::int64_t low = segment.base_offset();
  while (low < end) {
    const std::int64_t middle = std::midpoint(low, end);
    if (segment.position_before(middle).value_or(position) < position)
      low = middle + 1;
    else
      end = middle;
  }
  return low;
}

}  // namespace

std::vector<ActiveProducer> LogProducers::active() const {
  const MutexLock state(locks_.state());
  std::vector<ActiveProducer> all;
  all.reserve(producers_.size());
  for (const ProducerEntry& entry : producers_.entries())
    all.push_back({.producer_id = entry.producer_id,
                   .producer_epoch = entry.epoch,
                   .last_sequence = entry.last_sequence(),
                   .last_timestamp = entry.last_timestamp,
                   .coordinator_epoch = entry.coordinator_epoch,
                   .transaction_start_offset = entry.transaction_first_offset,
                   .last_data_offset = entry.has_batches() ? entry.last_batch().last_offset : -1});
  return all;
}

std::optional<ProducerEntry> LogProducers::find(std::int64_t producer_id) const {
  const MutexLock state(locks_.state());
  const ProducerEntry* entry = producers_.find(producer_id);
  return entry == nullptr ? std::nullopt : std::optional(*entry);
}

VerificationGuard LogProducers::begin_verification(const VerificationRequest& request) {
  const MutexLock state(locks_.state());
  return producers_.begin_verification(request, folder_.environment().clock.wall_ms());
}

std::size_t LogProducers::expire() {
  const MutexLock state(locks_.state());
  const std::int64_t age_ms = folder_.environment().producer_expiration_ms;
  return producers_.expire(
      folder_.environment().clock.wall_ms() + folder_.environment().clock.skipped_ms(age_ms), age_ms);
}

IoResult<std::optional<std::int64_t>> LogProducers::recall(
    std::span<const std::shared_ptr<Segment>> segments) {
  if (folder_.is_closed()) return {};  // the scan would open its files again
  struct Recalled {
    std::int64_t known_from = 0;  // the offset of the first known batch
    ProducerEntry earlier;        // the last batches before it
  };
  std::unordered_map<std::int64_t, Recalled> recalled;
  {
    const MutexLock state(locks_.state());
    for (const ProducerEntry& known : producers_.short_windows()) {
      Recalled& one = recalled[known.producer_id];
      one.known_from = known.batches().front().first_offset();
      one.earlier.set_epoch(known.epoch);
    }
  }
  if (recalled.empty()) return {};
  const auto note = [&](const records::BatchView& batch) {
    const auto found = recalled.find(batch.producer_id());
    if (found == recalled.end() || batch.is_control()) return;
    auto& [known_from, earlier] = found->second;
    if (batch.producer_epoch() != earlier.epoch || batch.last_offset() >= known_from) return;
    earlier.add_batch(earlier.epoch, {.last_sequence = batch.last_sequence(),
                                      .last_offset = batch.last_offset(),
                                      .offset_delta = batch.last_offset_delta(),
                                      .timestamp = batch.max_timestamp()});
  };
  // The search ends where the log ended at the start, however much was written since.
  std::int64_t newest = 0;
  for (const auto& [id, one] : recalled) newest = std::max(newest, one.known_from);
  segments = {segments.begin(), std::ranges::upper_bound(segments, newest, {}, &Segment::base_offset)};
  std::int64_t left = kLookBackBytes;
  if (!segments.empty())
    left += segments.back()->size() - segments.back()->position_before(newest).value_or(0);
  std::size_t first = segments.size();
  while (first > 0 && left > 0) left -= segments[--first]->size();
  std::optional<std::int64_t> damaged;
  for (std::size_t i = first; i < segments.size(); ++i) {
    const Segment& segment = *segments[i];
    // The first of these segments is read only from the start of the search range.
    const auto begin = segment.boundary_before(i == first ? -left : 0);
    if (!begin) return std::unexpected(begin.error());
    auto file = segment.file();
    if (!file) return std::unexpected(file.error());
    BatchScanner scanner(**file, *begin, segment.size(), BatchScanner::Depth::kWhole, kRecallWindowBytes);
    for (std::optional<std::int64_t> next;;) {
      const auto outcome = scanner.next();
      if (!outcome) return std::unexpected(outcome.error());
      const bool is_batch = *outcome == ScanOutcome::kBatch;
      if (*outcome == ScanOutcome::kEnd || (is_batch && scanner.batch().base_offset() == newest)) break;
      if (is_batch && scanner.batch().crc_is_valid()) {
        note(scanner.batch());
        next = scanner.batch().next_offset();
      } else if (!damaged) {
        damaged = next ? *next : offset_at(segment, *begin, newest);
      }
      if (!is_batch) break;
    }
  }
  std::unordered_map<std::int64_t, ProducerEntry> earlier;
  for (const auto& [id, one] : recalled) earlier.emplace(id, one.earlier);
  const MutexLock state(locks_.state());
  producers_.complete_windows(earlier);
  if (damaged) producers_.reopen_windows();
  return damaged;
}

std::int64_t LogProducers::end_offset() const {
  const MutexLock state(locks_.state());
  return producers_.end_offset();
}

void LogProducers::set_end_offset(std::int64_t offset) {
  const MutexLock state(locks_.state());
  producers_.set_end_offset(offset);
}

StorageResult<void> LogProducers::take_snapshot(std::int64_t offset) {
  if (offset <= last_snapshot_offset_) return {};
  Buffer bytes;
  {
    const MutexLock state(locks_.state());
    bytes = producers_.to_snapshot();
  }
  auto file = folder_.files().open(snapshot_path(folder_.directory(), offset), OpenMode::kTruncate);
  if (!file) return folder_.io_failure(file.error());
  if (auto done = (*file)->write_at(0, ByteView(bytes)); !done) return folder_.io_failure(done.error());
  folder_.note_new_names();
  last_snapshot_offset_ = offset;
  return {};
}

}  // namespace barnabas::storage
