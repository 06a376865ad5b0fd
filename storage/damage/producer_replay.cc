#include "storage/damage/producer_replay.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/strings/text.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

IoResult<std::optional<ProducerState>> read_producers(FileSystem& files, const std::string& directory,
                                                      std::int64_t offset) {
  const auto bytes = read_file(files, snapshot_path(directory, offset));
  if (!bytes && !bytes.error().is_not_found()) return std::unexpected(bytes.error());
  ProducerState producers;
  if (!bytes || !producers.load_snapshot(*bytes, 0, INT64_MAX)) return std::nullopt;
  return producers;
}

IoResult<bool> ProducerReplay::begin_before(std::int64_t offset) {
  // A snapshot below the log start could have a transaction whose marker is not read.
  for (std::size_t i = view_.segments.empty() ? 0 : view_.index_of(offset) + 1;
       i-- > 0 && view_.segments[i]->base_offset() >= view_.log_start_offset;) {
    auto stored = read_producers(files_, directory_, view_.segments[i]->base_offset());
    if (!stored) return std::unexpected(stored.error());
    if (!*stored) continue;
    producers_ = std::move(**stored);
    next_ = i;
    return true;
  }
  return false;
}

std::int64_t ProducerReplay::offset() const {
  return next_ < view_.segments.size() ? view_.segments[next_]->base_offset() : view_.log_end_offset;
}

IoResult<bool> ProducerReplay::read_closed(const Limits& limits) {
  while (next_ + 1 < view_.segments.size()) {
    if (auto done = read_next(limits); !done) return std::unexpected(done.error());
    producers_.on_high_watermark(std::min(offset(), view_.last_stable_offset));  // frees their memory
    if (offset() <= view_.log_start_offset) continue;
    const auto stored = read_producers(files_, directory_, offset());
    if (!stored) return std::unexpected(stored.error());
    const bool is_right = *stored && agrees_with(**stored);
    if (is_right && offset() >= limits.least_end) return true;
    if (!is_right) snapshot_ = producers_.to_snapshot();
  }
  return view_.segments.empty();
}

IoResult<void> ProducerReplay::read_active(const Limits& limits) {
  return read_next(limits);
}

IoResult<void> ProducerReplay::read_next(const Limits& limits) {
  Derived derived{view_.segments[next_], std::exchange(snapshot_, std::nullopt)};
  const Segment& segment = *derived.segment;
  if (view_.end_of(next_) > view_.log_start_offset && segment.size() > 0) {
    const auto file = segment.file();
    if (!file) return std::unexpected(file.error());
    BatchScanner scanner(**file, 0, segment.size(), BatchScanner::Depth::kWhole, 1 << 20);
    ProducerChanges changes;
    for (auto outcome = scanner.next(); outcome != ScanOutcome::kEnd; outcome = scanner.next()) {
      if (!outcome) return std::unexpected(outcome.error());
      const records::BatchView& batch = scanner.batch();
      if (*outcome != ScanOutcome::kBatch || !batch.crc_is_valid())
        return std::unexpected(IoError{EBADMSG, concat(offset_name(segment.base_offset()),
                                                       ".log is damaged at position ", scanner.position())});
      if (!batch.has_producer_id() || batch.next_offset() <= view_.log_start_offset) continue;
      // As in a recovery, a batch that its producer's state refuses is left out.
      if (const auto aborted = producers_.replay(batch, changes); aborted && *aborted)
        derived.aborted.push_back(**aborted);
    }
  }
  producers_.expire(limits.now_ms, limits.expiration_ms);
  if (view_.end_of(next_) > view_.log_start_offset) derived_.push_back(std::move(derived));
  ++next_;
  return {};
}

bool ProducerReplay::agrees_with(const ProducerState& other) const {
  const auto is_known = [&other](const ProducerEntry& own) {
    const ProducerEntry* entry = other.find(own.producer_id);
    const auto is_listed = [entry](const ProducerBatch& batch) {
      return std::ranges::count(entry->batches(), batch.last_offset, &ProducerBatch::last_offset) > 0;
    };
    return entry != nullptr && entry->epoch == own.epoch &&
           entry->transaction_first_offset == own.transaction_first_offset &&
           (!own.has_batches() || entry->last_sequence() == own.last_sequence()) &&
           std::ranges::all_of(own.batches(), is_listed);
  };
  const auto is_idle_or_own = [this](const ProducerEntry& entry) {
    return entry.transaction_first_offset < 0 || producers_.find(entry.producer_id) != nullptr;
  };
  return std::ranges::all_of(producers_.entries(), is_known) &&
         std::ranges::all_of(other.entries(), is_idle_or_own);
}

// A stop or a recovery has left these between the base offsets. They only save time.
IoResult<void> ProducerReplay::remove_inner_snapshots() {
  const auto entries = files_.list(directory_);
  if (!entries) return std::unexpected(entries.error());
  const std::int64_t until = next_ < view_.segments.size() ? offset() : INT64_MAX;
  for (const DirectoryEntry& entry : *entries) {
    const auto at = entry.name.ends_with(".snapshot") ? offset_of_name(entry.name) : std::nullopt;
    if (!at || *at <= derived_.front().segment->base_offset() || *at >= until ||
        view_.segments[view_.index_of(*at)]->base_offset() == *at)
      continue;
    if (auto done = files_.remove_file(join_path(directory_, entry.name)); !done) return done;
  }
  return files_.sync_directory(directory_);
}

IoResult<void> ProducerReplay::store() {
  if (derived_.empty()) return {};
  if (auto done = remove_inner_snapshots(); !done) return done;
  for (std::size_t i = derived_.size(); i-- > 0;) {
    const auto& [segment, snapshot, aborted] = derived_[i];
    if (segment->aborted() != aborted) {
      auto done = segment->replace_aborted(aborted);
      if (done) done = segment->files().sync_index(SegmentFiles::kTransactions);
      if (done) done = files_.sync_directory(directory_);
      if (!done) return done;
    }
    if (snapshot)
      if (auto done = replace_file(files_, snapshot_path(directory_, segment->base_offset()), *snapshot);
          !done)
        return done;
  }
  return {};
}

}  // namespace barnabas::storage
