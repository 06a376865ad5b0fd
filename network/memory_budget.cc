#include "network/memory_budget.h"

namespace barnabas::network {

void MemoryBudget::release(std::int64_t bytes) {
  const std::int64_t before = used_.fetch_sub(bytes);
  const bool falls_below_limit = before >= limit_ && before - bytes < limit_;
  if (!has_waiters_.load() || (!falls_below_limit && exhausted())) return;
  std::vector<std::function<void()>> ready;
  {
    const MutexLock lock(mutex_);
    ready.swap(waiters_);
    has_waiters_ = false;
  }
  for (const auto& resume : ready) resume();
}

bool MemoryBudget::wait(std::function<void()> resume, bool is_begun) {
  const MutexLock lock(mutex_);
  waiters_.push_back(std::move(resume));
  has_waiters_ = true;
  // Check again: a release before has_waiters_ was set did not see this waiter. Later releases do.
  if (is_begun ? used_.load() >= limit_ : exhausted()) return true;
  waiters_.pop_back();
  has_waiters_ = !waiters_.empty();
  return false;
}

}  // namespace barnabas::network
