#include "storage/log/group_commit.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/strings/text.h"
#include "storage/journal/journal.h"
#include "storage/log/log_parts.h"

namespace barnabas::storage {

void GroupCommit::request() {
  const MutexLock lock(mutex_);
  requested_ = true;
  start();
}

void GroupCommit::wait(std::int64_t offset, Done done) {
  if (log_->durable_end() >= offset && !log_->is_offline()) return done({});
  const MutexLock lock(mutex_);
  waiters_.push_back({offset, std::move(done)});
  start();
}

void GroupCommit::raise() {
  if (raise_)
    raise_();
  else
    log_->raise_high_watermark(log_->durable_end());
}

// The commit begins after these waiters have come, so it covers all of them.
void GroupCommit::start() {
  if (std::exchange(running_, true)) return;
  requested_ = false;
  covered_ = waiters_.size();
  const LogJournal::Commit commit = log_->parts().journal.begin_commit();
  if (commit.journal == nullptr)
    return scheduler_.run_blocking(work::kSyncs, [self = shared_from_this()] { self->sync_log(); });
  commit.journal->sync_later(
      scheduler_, [self = shared_from_this(), commit](const StorageResult<void>& synced) {
        self->finish(self->log_->parts().journal.end_commit(commit, synced.has_value()));
      });
}

// The log's own sync also covers what has come since start().
void GroupCommit::sync_log() {
  {
    const MutexLock lock(mutex_);
    requested_ = false;
    covered_ = waiters_.size();
  }
  finish(log_->flush_to(log_->log_end_offset()));
}

void GroupCommit::finish(const StorageResult<void>& synced) {
  if (synced) raise();
  const std::int64_t durable = log_->durable_end();
  std::vector<Waiter> served;
  {
    const MutexLock lock(mutex_);
    const auto is_open = [durable](const Waiter& waiter) { return waiter.offset > durable; };
    const auto open =
        std::find_if(waiters_.begin() + static_cast<std::ptrdiff_t>(covered_), waiters_.end(), is_open);
    served.assign(std::make_move_iterator(waiters_.begin()), std::make_move_iterator(open));
    waiters_.erase(waiters_.begin(), open);
  }
  for (Waiter& waiter : served) {
    if (synced && durable < waiter.offset)
      waiter.done(fail(StorageErrorCode::kUnexpectedOffset,
                       concat("offset ", waiter.offset, " of ", log_->partition(), " was truncated")));
    else
      waiter.done(synced);
  }
  if (synced) committed_();
  const MutexLock lock(mutex_);
  running_ = false;
  if (!synced && synced.error().code == StorageErrorCode::kNoSpace) try_again_later();
  if (requested_ || !waiters_.empty()) start();
}

// After a lack of space or descriptors, a checkpoint may sync the records. Their producer's retry is then
// acknowledged, so they must become readable without another append.
void GroupCommit::try_again_later() {
  if (std::exchange(has_timer_, true)) return;
  scheduler_.after(std::chrono::seconds(1), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    const MutexLock lock(self->mutex_);
    self->has_timer_ = false;
    self->requested_ = true;
    self->start();
  });
}

}  // namespace barnabas::storage
