// A task that may block, and that runs whenever it is due.
#pragma once

#include <chrono>
#include <cstdint>

#include "common/resources/work_queue.h"

namespace barnabas {

// Its runs never overlap. It takes a thread only while a run is planned. Any thread may call.
class RepeatedTask {
 public:
  RepeatedTask(const Work& kind, Task task) : task_(std::move(task)), queue_(kind.with_threads(1)) {}
  ~RepeatedTask() { stop(); }

  // The task begins again within this time, or else when its current run has ended.
  void within(std::chrono::milliseconds time);
  // Asks for a new run, and waits up to `timeout` for its end.
  void run_and_wait(std::chrono::milliseconds timeout);
  // Waits for the current run. Idempotent.
  void stop();

 private:
  using Time = std::chrono::steady_clock::time_point;
  void plan(Time due) REQUIRES(mutex_);
  void run_when_due();

  Task task_;
  Mutex mutex_;
  Condition changed_;
  Time due_ GUARDED_BY(mutex_) = Time::max();
  std::uint64_t begun_runs_ GUARDED_BY(mutex_) = 0;
  std::uint64_t ended_runs_ GUARDED_BY(mutex_) = 0;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  WorkQueue queue_;
};

}  // namespace barnabas
