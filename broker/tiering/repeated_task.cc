#include "broker/tiering/repeated_task.h"

#include <algorithm>

namespace barnabas::broker {
namespace {

// Longer times could overflow the clock.
constexpr std::chrono::hours kLongestTaskPause(24 * 365);

}  // namespace

void RepeatedTask::within(std::chrono::milliseconds time) {
  const Time due =
      std::chrono::steady_clock::now() + std::min<std::chrono::milliseconds>(time, kLongestTaskPause);
  const MutexLock lock(mutex_);
  if (is_stopped_ || due >= due_) return;
  due_ = due;
  if (!thread_.joinable()) thread_ = std::thread([this] { work(); });
  changed_.notify_one();
}

void RepeatedTask::work() {
  ReleasableLock lock(mutex_);
  while (!is_stopped_) {
    if (const Time now = std::chrono::steady_clock::now(); now < due_) {
      changed_.wait_for(lock, std::min<Time::duration>(due_ - now, kLongestTaskPause));
      continue;
    }
    due_ = Time::max();
    lock.unlock();
    task_();
    lock.lock();
  }
}

void RepeatedTask::stop() {
  ReleasableLock lock(mutex_);
  is_stopped_ = true;
  std::thread thread = std::move(thread_);
  lock.unlock();
  changed_.notify_one();
  if (thread.joinable()) thread.join();
}

}  // namespace barnabas::broker
