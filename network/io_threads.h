// The I/O threads with their timers, and the queues of blocking work.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "common/mutex.h"
#include "common/resources/work_queue.h"
#include "common/scheduler.h"

namespace barnabas::network {

class EventLoop;

// Event loops with one thread each. A connection stays on one of them for its whole life: its requests are
// read, handled and answered there. Any thread may call. Must outlive the listeners.
class IoThreads final : public Scheduler {
 public:
  struct Options {
    std::size_t threads = 0;       // 0: one for each processor
    std::string name = "network";  // threads are called <name>-<index>
  };
  explicit IoThreads(Options options);
  ~IoThreads() override;  // stop()

  // Called on an I/O thread, the timer fires on that same thread; otherwise on any of them.
  TimerId after(std::chrono::milliseconds delay, Task task) override;
  bool cancel(TimerId timer) override;
  void run_blocking(const Work& kind, Task task) override;

  // The number of threads. Never decreases.
  std::size_t size() const { return size_.load(std::memory_order_acquire); }
  // New connections go to the first in_use() threads.
  std::size_t in_use() const { return in_use_.load(std::memory_order_acquire); }
  // Changes in_use() (0: as in Options) and starts missing threads. A thread that is no longer in use keeps
  // its connections; without any, it costs almost nothing.
  void resize(std::size_t threads);
  // For callers that may outlive this object: after stop(), posting to the loop returns false.
  const std::shared_ptr<EventLoop>& shared_loop(std::size_t index) const { return loops_[index]; }
  // Queues `task` on that thread; drops it after stop().
  void post(std::size_t index, Task task);

  // CPU seconds a thread has used since its start. With wall time this gives the thread's idle ratio.
  double cpu_seconds(std::size_t index) const;

  // Finishes the queued blocking work, then ends all threads and drops their queued tasks and timers. Not
  // from one of these threads. Idempotent.
  void stop();

 private:
  static constexpr std::size_t kMaxThreads = 255;  // timer ids have eight bits for the loop's index

  const std::string name_;
  Mutex resizing_;
  bool stopped_ GUARDED_BY(resizing_) = false;
  std::array<std::shared_ptr<EventLoop>, kMaxThreads> loops_;  // the first size_ are set and never change
  std::atomic<std::size_t> size_{0};
  std::atomic<std::size_t> in_use_{0};
  std::map<std::string_view, WorkQueue> queues_;  // by the name of their work
  std::atomic<std::size_t> next_{0};
};

}  // namespace barnabas::network
