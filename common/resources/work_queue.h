// The waiting tasks of one kind of work.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>

#include "common/resources/executor.h"
#include "common/resources/work.h"

namespace barnabas {

// Begins its tasks in their order, on threads of the executor. A task waits only for tasks of its own queue.
// Any thread may call.
class WorkQueue {
 public:
  explicit WorkQueue(const Work& kind) : kind_(kind) {}
  ~WorkQueue() { stop(); }

  void run(Task task);
  // From now on, run() drops its task.
  void close();
  // Closes the queue and waits for its tasks, so it must not run in one. Idempotent.
  void stop();

 private:
  void drain();

  const Work kind_;
  const std::shared_ptr<Executor> executor_ = Executor::of_process();
  Mutex mutex_;
  Condition drained_;
  std::deque<Task> tasks_ GUARDED_BY(mutex_);
  std::size_t threads_ GUARDED_BY(mutex_) = 0;
  bool is_closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas
