#include "broker/partition/offset_waiters.h"

#include <vector>

namespace barnabas::broker {

using protocol::ErrorCode;

void OffsetWaiters::add(std::int64_t offset, std::int64_t deadline_ms, Done done) {
  const MutexLock lock(mutex_);
  waiters_.emplace(offset, Waiter{deadline_ms, std::move(done)});
  any_.raise();
}

void OffsetWaiters::reach(std::int64_t offset, ErrorCode outcome) {
  if (!any_.is_raised_after_change()) return;
  std::vector<Done> ended;
  {
    const MutexLock lock(mutex_);
    while (!waiters_.empty() && waiters_.begin()->first <= offset) {
      ended.push_back(std::move(waiters_.begin()->second.done));
      waiters_.erase(waiters_.begin());
    }
    any_.keep_if(!waiters_.empty());
  }
  for (Done& done : ended) done(outcome);
}

void OffsetWaiters::expire(std::int64_t now_ms) {
  if (!any_.is_raised()) return;
  std::vector<Done> late;
  {
    const MutexLock lock(mutex_);
    for (auto at = waiters_.begin(); at != waiters_.end();) {
      if (at->second.deadline_ms > now_ms) {
        ++at;
        continue;
      }
      late.push_back(std::move(at->second.done));
      at = waiters_.erase(at);
    }
    any_.keep_if(!waiters_.empty());
  }
  for (Done& done : late) done(ErrorCode::kRequestTimedOut);
}

}  // namespace barnabas::broker
