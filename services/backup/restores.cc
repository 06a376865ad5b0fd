#include "services/backup/restores.h"

#include <algorithm>

#include "common/clock.h"
#include "common/logging.h"
#include "common/strings/text.h"

namespace barnabas::services {
namespace {

const Logger restores_logger("admin.Restores");

}  // namespace

Outcome<Restores::Restore> Restores::start(const RestoreRequest& request) {
  const MutexLock lock(mutex_);
  std::size_t running = 0;
  for (const Restore& other : kept_) {
    if (other.ended_ms) continue;
    if (other.request == request) return other;
    if (other.request.target == request.target && !other.request.is_dry_run && !request.is_dry_run)
      return unexpected(ClusterError(ClusterError::Kind::kBadRequest,
                                     concat("Another restore into ", request.target,
                                            " is running. Wait for it, or choose another name.")));
    ++running;
  }
  if (running >= kMaxRunning)
    return unexpected(
        ClusterError(ClusterError::Kind::kRetriable,
                     concat("This node already runs ", running, " restores. Try again when one has ended.")));
  if (kept_.size() >= kMaxKept) forget_one();
  const std::int64_t now_ms = SystemClock().wall_ms();
  last_id_ = std::max(last_id_ + 1, now_ms);
  Restore& restore = kept_.emplace_back(Restore{last_id_, request, now_ms});
  threads_.run([this, &restore, request] { run(restore, request); });
  return restore;
}

// Previews go first, so that they do not displace the results of real restores.
void Restores::forget_one() {
  static_assert(kMaxKept > kMaxRunning);
  kept_.erase(std::ranges::min_element(
      kept_, {}, [](const Restore& one) { return std::pair(!one.ended_ms, !one.request.is_dry_run); }));
}

void Restores::run(Restore& restore, const RestoreRequest& request) {
  std::vector<std::string> problems = backup_->restore(request, [&](const std::string& line) {
    if (!request.is_dry_run) restores_logger.info("Restore into ", request.target, ": ", line);
    const MutexLock lock(mutex_);
    restore.lines.push_back(line);
    if (restore.lines.size() <= kMaxLines) return;
    restore.lines.pop_front();
    ++restore.omitted_lines;
  });
  if (!request.is_dry_run)
    for (const std::string& problem : problems)
      restores_logger.warn("Restore into ", request.target, " has failed: ", problem);
  const MutexLock lock(mutex_);
  restore.problems = std::move(problems);
  restore.ended_ms = SystemClock().wall_ms();
}

std::optional<Restores::Restore> Restores::find(std::int64_t id) const {
  const MutexLock lock(mutex_);
  const auto found = std::ranges::find(kept_, id, &Restore::id);
  return found == kept_.end() ? std::nullopt : std::optional(*found);
}

std::vector<Restores::Restore> Restores::all() const {
  const MutexLock lock(mutex_);
  return {kept_.rbegin(), kept_.rend()};
}

}  // namespace barnabas::services
