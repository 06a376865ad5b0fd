// Group commit: writers wait until their records are on disk, and share one sync.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "common/mutex.h"
#include "common/scheduler.h"
#include "storage/log/log.h"

namespace barnabas::storage {

// One per log, for barnabas.flush=group and flush.messages. Thread-safe. Held by shared_ptr, also by the
// sync under way: that of the journal, or else the log's own. Requests that arrive meanwhile are covered by
// the next one. Consumers never read records that a power loss could remove, because only a sync raises the
// high watermark. The scheduler must outlive it.
class GroupCommit : public std::enable_shared_from_this<GroupCommit> {
 public:
  using Done = std::move_only_function<void(const StorageResult<void>& committed)>;

  // `committed` is called after each successful sync, on any thread, once the high watermark is raised and
  // the waiters' callbacks have returned. `raise` raises the high watermark after a sync; empty: to the end
  // of the synced records.
  GroupCommit(std::shared_ptr<Log> log, Scheduler& scheduler, std::function<void()> committed,
              std::function<void()> raise = {})
      : log_(std::move(log)),
        scheduler_(scheduler),
        committed_(std::move(committed)),
        raise_(std::move(raise)) {}

  // Schedules a sync of everything appended so far on the scheduler's pool.
  void request();
  // Calls `done` when everything below `offset` (exclusive) is on disk: immediately if it already is,
  // otherwise on the pool after the next sync and the raise of the high watermark. On an error the write must
  // not be acknowledged: kUnexpectedOffset if the log was truncated below `offset`, or the error of the sync.
  void wait(std::int64_t offset, Done done);

 private:
  struct Waiter {
    std::int64_t offset;
    Done done;
  };
  void start() REQUIRES(mutex_);
  void sync_log();
  void finish(const StorageResult<void>& synced);
  void raise();
  void try_again_later() REQUIRES(mutex_);

  const std::shared_ptr<Log> log_;
  Scheduler& scheduler_;
  const std::function<void()> committed_;
  const std::function<void()> raise_;
  Mutex mutex_;  // never held during a sync or a callback
  std::vector<Waiter> waiters_ GUARDED_BY(mutex_);
  std::size_t covered_ GUARDED_BY(mutex_) = 0;  // the first waiters, for which the sync under way suffices
  bool requested_ GUARDED_BY(mutex_) = false;
  bool running_ GUARDED_BY(mutex_) = false;
  bool has_timer_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::storage
