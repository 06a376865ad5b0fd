// One I/O thread: socket readiness, posted tasks and timers.
#pragma once

#include <sys/epoll.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <unordered_set>
#include <vector>

#include "common/mutex.h"
#include "common/scheduler.h"
#include "network/timer_queue.h"
#include "network/unique_socket.h"

namespace barnabas {
class Summary;
}  // namespace barnabas

namespace barnabas::network {

class SlabPool;
class Watch;

// Callbacks for a descriptor that is ready, on the loop's thread.
class Watcher {
 public:
  virtual ~Watcher() = default;
  virtual void on_readable() = 0;
  virtual void on_writable() = 0;
};

// Held by shared_ptr, since objects that post from other threads may outlive the loop's thread. After stop()
// nothing runs: watches never fire and post() returns false.
class EventLoop {
 public:
  EventLoop(std::uint8_t index, std::string thread_name);
  ~EventLoop();  // stop()

  // True on this loop's thread.
  bool in_loop() const;
  // Queues `task` on the loop's thread. After stop(), destroys `task` and returns false. Any thread.
  bool post(Task task);
  // For tasks that compute for a millisecond or so: everything else that is ready runs between two of them.
  // The loop's thread only.
  void post_slow(Task task);
  // As Scheduler::after and cancel. Any thread.
  TimerId after(std::chrono::nanoseconds delay, Task task);
  bool cancel(TimerId timer);

  std::uint8_t index() const { return index_; }
  // The index of the loop that a timer belongs to.
  static std::uint8_t index_of(TimerId timer) { return static_cast<std::uint8_t>(timer >> 56); }
  const std::shared_ptr<SlabPool>& slabs() const { return slabs_; }
  double cpu_seconds() const;
  // Returns the seconds of each later round, in which the loop does not look at its sockets. It fills only
  // the latest summary. Any thread.
  std::shared_ptr<const Summary> measure_pauses();

  // Ends the thread and drops queued tasks and timers. Not from the loop's thread. Idempotent.
  void stop();

 private:
  friend class Watch;

  void run();
  bool may_sleep();
  void ring() const;
  void run_slow();
  void arm_timer(std::int64_t deadline_ns) REQUIRES(timer_mutex_);
  void fire_timers();

  const std::uint8_t index_;
  const std::shared_ptr<SlabPool> slabs_;
  const UniqueSocket epoll_;
  const UniqueSocket bell_;   // an eventfd that wakes the thread
  const UniqueSocket alarm_;  // a timerfd
  Mutex tasks_mutex_;
  std::vector<Task> tasks_ GUARDED_BY(tasks_mutex_);
  bool has_ended_ GUARDED_BY(tasks_mutex_) = false;
  std::atomic<bool> sleeps_{false};  // set with tasks_mutex_
  std::atomic<int> ringing_{0};      // calls of post() that have yet to wake the thread
  std::atomic<bool> stopping_{false};
  std::unordered_set<Watch*> watches_;  // the loop's thread only; empty after stop()
  std::deque<Task> slow_;               // likewise
  std::span<epoll_event> ready_;        // likewise: the current event and the rest of its round
  std::shared_ptr<Summary> pauses_;     // likewise; may be null
  Mutex timer_mutex_;
  TimerQueue timers_ GUARDED_BY(timer_mutex_);
  std::int64_t armed_ns_ GUARDED_BY(timer_mutex_) = INT64_MAX;  // when the thread wakes for timers
  std::atomic<double> cpu_at_end_{-1};
  std::thread thread_;
};

// A non-blocking descriptor registered with a loop. Owns the descriptor and closes it. Use on the loop's
// thread only; after the loop has stopped, on any single thread.
class Watch {
 public:
  Watch(EventLoop& loop, int fd);
  ~Watch();
  Watch(const Watch&) = delete;

  int fd() const { return fd_; }
  // Cancels the waits and passes the descriptor to the caller. The watch is then only good for destruction.
  int release();
  // Calls `watcher` once; keeps it alive until that call or until the watch is destroyed. Replaces a
  // watcher that still waits for the same.
  void wait_readable(std::shared_ptr<Watcher> watcher);
  void wait_writable(std::shared_ptr<Watcher> watcher);

 private:
  friend class EventLoop;
  void notify(const epoll_event& event);
  void ask_for(std::uint32_t events);
  // Returns a task that owns the watchers.
  Task detach();

  EventLoop& loop_;
  int fd_;
  bool is_attached_ = true;   // false after release(), and once the loop has stopped
  std::uint32_t events_ = 0;  // that the kernel reports
  std::shared_ptr<Watcher> reader_, writer_;
};

}  // namespace barnabas::network
