// The restores that were started over HTTP.
#pragma once

#include <deque>
#include <list>
#include <memory>

#include "common/mutex.h"
#include "common/resources/work_queue.h"
#include "services/admin/model.h"
#include "services/backup/backup.h"

namespace barnabas::services {

// Runs restores in the background, and keeps the latest ones in memory. Any thread.
class Restores {
 public:
  static constexpr std::size_t kMaxRunning = 4, kMaxKept = 20, kMaxLines = 500;

  struct Restore {
    std::int64_t id = 0;  // not repeated after a restart
    RestoreRequest request;
    std::int64_t started_ms = 0;
    std::optional<std::int64_t> ended_ms = {};
    std::deque<std::string> lines = {};  // the last ones
    std::int64_t omitted_lines = 0;
    std::vector<std::string> problems = {};
  };

  explicit Restores(std::shared_ptr<Backup> backup) : backup_(std::move(backup)) {}

  // If the same request still runs, returns that restore and starts nothing.
  Outcome<Restore> start(const RestoreRequest& request);
  std::optional<Restore> find(std::int64_t id) const;
  std::vector<Restore> all() const;  // the newest first
  // Waits for the running restores, so stop the node first.
  void stop() { threads_.stop(); }

 private:
  void run(Restore& restore, const RestoreRequest& request);
  void forget_one() REQUIRES(mutex_);

  const std::shared_ptr<Backup> backup_;
  mutable Mutex mutex_;
  std::list<Restore> kept_ GUARDED_BY(mutex_);  // the oldest first; a running one stays
  std::int64_t last_id_ GUARDED_BY(mutex_) = 0;
  WorkQueue threads_{work::kRoutes.with_threads(kMaxRunning)};
};

}  // namespace barnabas::services
