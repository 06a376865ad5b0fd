// A limit on the request bytes held in memory, shared by all connections of a process.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "common/resources/memory_shares.h"

namespace barnabas::network {

// Counts bytes that have arrived and are not released yet, in complete and partial frames. charge() never
// fails: connections check exhausted() before they read more, and wait until memory is released. Any thread.
// Held by shared_ptr, since frames may outlive their listener.
class MemoryBudget {
 public:
  struct Limits {
    std::int64_t bytes;                   // 0 or less: no limit
    std::int64_t bytes_if_short = bytes;  // for new frames, while the memory of the process is short
    bool (*is_short)(std::int64_t more_bytes) = is_memory_short;
  };
  explicit MemoryBudget(Limits limits)
      : limit_(limits.bytes), limit_if_short_(limits.bytes_if_short), is_short_(limits.is_short) {}
  explicit MemoryBudget(std::int64_t limit_bytes) : MemoryBudget(Limits{limit_bytes}) {}

  // At the limit, connections do not start to read new frames. Frames already begun may continue up to twice
  // the limit.
  bool exhausted() const {
    const std::int64_t bytes = used_.load();
    return bytes >= limit_if_short_ && limit_ > 0 && (bytes >= limit_ || is_short_(0));
  }
  bool exhausted_for_begun_frames() const { return limit_ > 0 && used() >= 2 * limit_; }
  // Whether connections that hold memory without progress are in the way of others.
  bool is_contended() const { return exhausted() && (used() >= limit_ || has_waiters_); }
  std::int64_t used() const { return used_.load(std::memory_order_relaxed); }
  std::int64_t limit() const { return limit_; }

  void charge(std::int64_t bytes) { used_.fetch_add(bytes, std::memory_order_relaxed); }
  // A shortage can end without a release, so call it with 0 now and then.
  void release(std::int64_t bytes);
  // Calls `resume` once the budget is no longer exhausted. The call comes on the thread that releases memory,
  // so `resume` must only post to its own thread. Returns false and drops `resume` if the budget is not
  // exhausted. A begun frame does not wait for the end of a shortage, which it may cause itself.
  bool wait(std::function<void()> resume, bool is_begun = false);

 private:
  const std::int64_t limit_, limit_if_short_;
  bool (*const is_short_)(std::int64_t);
  std::atomic<std::int64_t> used_{0};
  std::atomic<bool> has_waiters_{false};
  Mutex mutex_;
  std::vector<std::function<void()>> waiters_ GUARDED_BY(mutex_);
};

// A charge that is released with the object. Move-only.
class BudgetCharge {
 public:
  BudgetCharge() = default;
  BudgetCharge(std::shared_ptr<MemoryBudget> budget, std::int64_t bytes)
      : budget_(std::move(budget)), bytes_(bytes) {
    budget_->charge(bytes_);
  }
  BudgetCharge(BudgetCharge&& other) noexcept
      : budget_(std::move(other.budget_)), bytes_(std::exchange(other.bytes_, 0)) {}
  BudgetCharge& operator=(BudgetCharge&& other) noexcept {
    std::swap(budget_, other.budget_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~BudgetCharge() {
    if (bytes_ != 0) budget_->release(bytes_);
  }
  std::int64_t bytes() const { return bytes_; }
  // Changes the charge to `bytes`. Requires a budget.
  void resize(std::int64_t bytes) {
    if (bytes > bytes_) budget_->charge(bytes - bytes_);
    if (bytes < bytes_) budget_->release(bytes_ - bytes);
    bytes_ = bytes;
  }

 private:
  std::shared_ptr<MemoryBudget> budget_;
  std::int64_t bytes_ = 0;
};

}  // namespace barnabas::network
