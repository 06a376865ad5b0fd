#include "storage/remote/uploader.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "storage/log/segment.h"
#include "storage/remote/remote_reader.h"
#include "storage/remote/segment_export.h"
#include "storage/remote/tiering_rules.h"

namespace barnabas::storage {
namespace {

const Logger uploader_logger("kafka.log.remote.RemoteLogManager");

}  // namespace

StoreResult<void> delete_segments(const PartitionObjects& objects, std::vector<RemoteSegment> segments,
                                  const PublishSegments& publish, bool keeps_history) {
  std::vector<RemoteSegment> begun;
  for (const RemoteSegment& segment : segments)
    if (segment.state != SegmentState::kDeleting) begun.emplace_back(segment).state = SegmentState::kDeleting;
  if (!begun.empty())
    if (auto done = publish(begun); !done) return done;
  if (keeps_history)
    std::erase_if(segments, [](const RemoteSegment& one) { return one.state != SegmentState::kDeleting; });
  StoreResult<void> removed;
  std::size_t count = 0;
  for (; count < segments.size(); ++count) {
    removed = objects.remove(segments[count]);
    if (!removed) break;
    uploader_logger.info("Dropped the remote segment ", objects.key(segments[count]));
    segments[count].state = SegmentState::kDeleted;
  }
  if (count > 0)
    if (auto done = publish(std::span(segments).first(count)); !done) return done;
  return removed;
}

StoreResult<std::optional<std::int64_t>> Uploader::copy_next(Log& log, const OfferTask& offer) {
  std::vector<RemoteSegment> events;
  if (attempt_ && attempt_->state == SegmentState::kCopied &&
      remote_->state_of(attempt_->id) != SegmentState::kCopying)
    attempt_.reset();
  if (!attempt_ || attempt_->state != SegmentState::kCopied) {
    const CleaningView view = log.cleaning_view();
    align(*remote_, log);
    const auto index = next_to_copy(log, view, remote_->covered_until(view.log_start_offset));
    if (!index) return std::nullopt;
    stored_state_.reset();
    auto later = upload_from(log, view, *index, offer);
    if (!later) return std::unexpected(later.error());
    events = std::move(*later);
  }
  events.insert(events.begin(), *attempt_);
  if (auto done = environment_.publish(events); !done) return std::unexpected(done.error());
  attempt_.reset();
  std::int64_t bytes = 0;
  for (const RemoteSegment& copied : events) {
    uploader_logger.info("Copied the offsets ", copied.start, " to ", copied.end - 1, " of ", log.partition(),
                         " to ", objects_.key(copied));
    bytes += copied.bytes;
  }
  return bytes;
}

// One batch has all events, so that no broker sees the offsets without a segment, or with both.
StoreResult<std::optional<std::int64_t>> Uploader::replace(Log& log, const RemoteSegment& lost) {
  const CleaningView view = log.cleaning_view();
  const std::int64_t from = std::max(lost.start, log.log_start_offset());
  const auto first = next_to_copy(log, view, from), last = next_to_copy(log, view, lost.end - 1);
  if (from < view.log_start_offset || from >= lost.end || !first || !last) return std::nullopt;
  std::vector<RemoteSegment> events;
  std::int64_t bytes = 0;
  for (std::size_t index = *first; index <= *last; ++index) {
    if (auto done = upload(log, view, index, attempt_); !done) return std::unexpected(done.error());
    bytes += events.emplace_back(*std::exchange(attempt_, std::nullopt)).bytes;
  }
  events.emplace_back(lost).state = SegmentState::kDeleting;
  if (auto done = environment_.publish(events); !done) return std::unexpected(done.error());
  uploader_logger.info("Copied the offsets ", from, " to ", lost.end - 1, " of ", log.partition(),
                       " again, in place of ", objects_.key(lost));
  return bytes;
}

// The manifests are written in order, so that a restore finds no gap. A repetition goes alone, so that an
// outage leaves few unfinished segments.
StoreResult<std::vector<RemoteSegment>> Uploader::upload_from(Log& log, const CleaningView& view,
                                                              std::size_t first, const OfferTask& offer) {
  constexpr std::size_t kMaxAtOnce = 4;
  constexpr std::int64_t kMinBytes = 8 << 20;
  std::size_t count = 1;
  if (offer && !attempt_ && view.segments[first]->size() >= kMinBytes)
    while (count < kMaxAtOnce && next_to_copy(log, view, view.segments[first + count]->base_offset()))
      ++count;
  std::vector<std::optional<RemoteSegment>> attempts(count);
  std::vector<StoreResult<void>> outcomes(count);
  attempts.front() = attempt_;
  const std::size_t uploaded = upload_in_order(count, offer, [&](std::size_t number, UploadTurn turn) {
    outcomes[number] = upload(log, view, first + number, attempts[number], turn);
    return outcomes[number].has_value();
  });
  attempt_ = attempts.front();
  if (uploaded == 0) return std::unexpected(outcomes.front().error());
  // The wait for the last upload may have been long. The next leader deletes the unfinished copies.
  if (count > 1 && !environment_.is_leader()) return unavailable("The leader has changed during the copy");
  std::vector<RemoteSegment> later;
  for (std::size_t i = 1; i < uploaded; ++i) later.push_back(*attempts[i]);
  return later;
}

StoreResult<void> Uploader::upload(Log& log, const CleaningView& view, std::size_t index,
                                   std::optional<RemoteSegment>& attempt,
                                   const std::function<bool()>& may_finish) const {
  const Segment& local = *view.segments[index];
  const std::int64_t end = view.segments[index + 1]->base_offset();
  const auto files = export_segment(log, local, end);
  if (!files) return unavailable(files.error().message);
  const auto newest_ms = local.verified_newest_ms();
  if (!newest_ms) return unavailable(newest_ms.error().to_string());
  LeaderEpochCache epochs = files->prefix.epochs;
  const std::int64_t first = std::max(local.base_offset(), view.log_start_offset);
  epochs.truncate_from_start(first);
  if (!epochs.latest()) epochs.assign(0, first);
  RemoteSegment segment{.id = attempt ? attempt->id : Uuid(),
                        .start = local.base_offset(),
                        .end = end,
                        .max_timestamp = *newest_ms,
                        .bytes = static_cast<std::int32_t>(local.size()),
                        .broker = environment_.broker_id,
                        .may_have_aborts = !files->transaction_index.empty(),
                        .epochs = {epochs.entries().begin(), epochs.entries().end()}};
  if (segment != attempt || remote_->state_of(segment.id) != SegmentState::kCopying) {
    segment.id = Uuid::random(environment_.random);
    if (auto done = environment_.publish({&segment, 1}); !done) return done;
    attempt = segment;
  }
  auto done = objects_.upload(segment, *files, log.clock().wall_ms(), may_finish);
  if (!environment_.is_leader() || log.damage() || log.cleaning_view().truncations != view.truncations) {
    (void)objects_.remove(segment);  // the leader tries that, too
    return unavailable("The replica has changed during the copy");
  }
  if (done) attempt->state = SegmentState::kCopied;
  return done;
}

// An unfinished copy of a former leader may still be finished, and replicas would then rely on it. So it
// stays until other segments have its offsets.
std::vector<RemoteSegment> Uploader::garbage(const Log& log, Released released) const {
  if (!log.config()->is_tiered) return remote_->garbage(INT64_MAX, INT64_MAX, released);
  align(*remote_, log);
  const std::int64_t start = log.log_start_offset();
  return remote_->garbage(start, remote_->covered_until(start), released);
}

StoreResult<void> Uploader::store_state(LogState state) {
  if (stored_state_) stored_state_->end = state.end;
  if (state == stored_state_) return {};
  stored_state_.reset();
  auto done = objects_.write_state(state);
  if (done) stored_state_ = std::move(state);
  return done;
}

StoreResult<void> Uploader::remove_late_objects() {
  for (; !abandoned_.empty(); abandoned_.pop_back())
    if (remote_->state_of(abandoned_.back().id) == SegmentState::kDeleted)
      if (auto done = objects_.remove(abandoned_.back()); !done) return done;
  abandoned_ = remote_->take_abandoned();
  return {};
}

}  // namespace barnabas::storage
