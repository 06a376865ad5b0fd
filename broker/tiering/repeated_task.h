// A task with a thread of its own, which runs when it is asked for.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <thread>

#include "common/mutex.h"

namespace barnabas::broker {

// Thread-safe. The thread begins with the first request.
class RepeatedTask {
 public:
  explicit RepeatedTask(std::function<void()> task) : task_(std::move(task)) {}
  ~RepeatedTask() { stop(); }

  // The task begins again within this time, or else when its current run has ended.
  void within(std::chrono::milliseconds time);
  // Waits for the current run. Idempotent.
  void stop();

 private:
  using Time = std::chrono::steady_clock::time_point;
  void work();

  const std::function<void()> task_;
  Mutex mutex_;
  Condition changed_;
  Time due_ GUARDED_BY(mutex_) = Time::max();
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::thread thread_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
