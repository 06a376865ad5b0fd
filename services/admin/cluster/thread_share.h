// Limits how many threads of a pool one kind of work takes.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>

#include "common/mutex.h"
#include "common/scheduler.h"

namespace barnabas::admin::cluster {

// Runs tasks in their order, on at most `threads` threads at a time. Any thread. Lives until its last task
// ends.
class ThreadShare : public std::enable_shared_from_this<ThreadShare> {
 public:
  ThreadShare(std::function<void(Task)> run_blocking, std::size_t threads)
      : run_blocking_(std::move(run_blocking)), unused_(threads) {}

  void run(Task task);

 private:
  Task take();  // null gives the thread back

  const std::function<void(Task)> run_blocking_;
  Mutex mutex_;
  std::deque<Task> waiting_ GUARDED_BY(mutex_);
  std::size_t unused_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::admin::cluster
