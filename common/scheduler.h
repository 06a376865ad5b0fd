// Interface for timers and background work. Implemented by the I/O threads, and in tests with virtual time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "common/resources/work.h"

namespace barnabas {

using Task = std::move_only_function<void()>;
using TimerId = std::uint64_t;  // 0 is never used

class Scheduler {
 public:
  virtual ~Scheduler() = default;
  // Runs `task` once after `delay`, on a thread of the scheduler. Any thread may call.
  virtual TimerId after(std::chrono::milliseconds delay, Task task) = 0;
  // Returns true if the task was canceled; false if it has run, is running or is unknown.
  virtual bool cancel(TimerId timer) = 0;
  // Queues a task that may block. `kind` is one of work::kScheduled.
  virtual void run_blocking(const Work& kind, Task task) = 0;
};

}  // namespace barnabas
