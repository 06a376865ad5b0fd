// The threads on which routes wait for a cluster.
#pragma once

#include <deque>
#include <functional>

#include "common/mutex.h"
#include "network/blocking_pool.h"

namespace barnabas::admin {

// Runs tasks in their order, eight at a time. A task that waits for a slow broker gives its place to the next
// one, so that broker does not hold up the requests that do not need it. Any thread.
class Workers {
 public:
  static constexpr std::size_t kPlaces = 8;
  // Gives up the place. The task may call it on its thread, any number of times.
  using StepAside = std::function<void()>;
  using Work = std::move_only_function<void(const StepAside&)>;

  void run(Work work);
  // Finishes the tasks that have a place, and drops the others. Idempotent. Not from a task.
  void stop();

 private:
  void start(Work work);
  void pass_place();

  Mutex mutex_;
  std::deque<Work> waiting_ GUARDED_BY(mutex_);
  std::size_t free_places_ GUARDED_BY(mutex_) = kPlaces;
  // One for each connection of an HTTP server. Threads start only when they are needed.
  network::BlockingPool threads_{256, "admin"};
};

}  // namespace barnabas::admin
