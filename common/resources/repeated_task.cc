#include "common/resources/repeated_task.h"

#include <algorithm>

namespace barnabas {

void RepeatedTask::within(std::chrono::milliseconds time) {
  constexpr std::chrono::milliseconds kMaxPause = std::chrono::days(365);  // More could overflow the clock.
  const MutexLock lock(mutex_);
  plan(std::chrono::steady_clock::now() + std::min(time, kMaxPause));
}

void RepeatedTask::run_and_wait(std::chrono::milliseconds timeout) {
  ReleasableLock lock(mutex_);
  plan(std::chrono::steady_clock::now());
  const std::uint64_t earlier = begun_runs_;
  changed_.wait_for(lock, timeout, [&]() REQUIRES(mutex_) { return ended_runs_ > earlier || is_stopped_; });
}

void RepeatedTask::plan(Time due) {
  if (due >= due_) return;
  if (std::exchange(due_, due) == Time::max()) queue_.run([this] { run_when_due(); });
  changed_.notify_all();
}

void RepeatedTask::run_when_due() {
  ReleasableLock lock(mutex_);
  while (!is_stopped_ && std::chrono::steady_clock::now() < due_)
    changed_.wait_for(lock, due_ - std::chrono::steady_clock::now());
  if (is_stopped_) return;
  due_ = Time::max();
  ++begun_runs_;
  lock.unlock();
  task_();
  lock.lock();
  ++ended_runs_;
  changed_.notify_all();
}

void RepeatedTask::stop() {
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    changed_.notify_all();
  }
  queue_.stop();
}

}  // namespace barnabas
