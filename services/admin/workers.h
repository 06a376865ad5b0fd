// The threads on which routes wait for a cluster.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <utility>

#include "common/mutex.h"
#include "common/resources/large_work.h"
#include "common/resources/memory_shares.h"
#include "common/resources/work_queue.h"

namespace barnabas::services {

// Runs tasks in their order, eight at a time. A task that waits for a slow broker gives its place to the next
// one, so that broker does not hold up the requests that do not need it. So does a task that turns out to be
// large or slow; see LargeWork. Any thread.
class Workers {
 public:
  static constexpr std::size_t kPlaces = 8;

  // Gives up the place of the task on this thread, if it has one.
  static void step_aside();
  // The same for a task that has waited for a while, unless others still end. Then the machine is only busy,
  // and more threads would take memory without any gain. For Requester::tell_stalls().
  static void note_stall();
  // Makes a blocking function, such as the transport of a schema registry, step aside before each call.
  template <class Function>
  static auto stepping_aside(Function function) {
    return [own = std::move(function)](const auto&... arguments) {
      step_aside();
      const LargeWork::Pause pause;
      return own(arguments...);
    };
  }

  void run(Task work);
  // Finishes the tasks that have begun, and drops the others. Large and slow ones fail. Idempotent. Not from
  // a task.
  void stop();

 private:
  void start(Task work);
  void pass_place();

  std::atomic<std::chrono::steady_clock::time_point> last_end_{};
  LargeWork::Turns turns_;
  Mutex mutex_;
  std::deque<Task> waiting_ GUARDED_BY(mutex_);
  std::size_t free_places_ GUARDED_BY(mutex_) = kPlaces;
  // Threads start only when they are needed. When all of them wait, further tasks wait, too. A waiting
  // thread holds its stack and a part of its work, so a small container gets one for each 2 MiB.
  WorkQueue threads_{work::kRoutes.with_threads(
      std::clamp(shares::kWaitingRoutes.size() >> 20, 4 * kPlaces, work::kRoutes.threads))};
};

}  // namespace barnabas::services
