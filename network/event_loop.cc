#include "network/event_loop.h"

#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "common/assert.h"
#include "common/logging.h"
#include "common/monitoring/metrics.h"
#include "common/resources/executor.h"
#include "network/slab_pool.h"

namespace barnabas::network {
namespace {

thread_local const EventLoop* running_loop = nullptr;

constexpr int kEventsPerRound = 128;
constexpr std::int64_t kNanosecondsInSecond = 1'000'000'000;
// The kernel reports errors even without interest in any event. This way, it does so only once.
constexpr std::uint32_t kNoEvents = EPOLLONESHOT;

std::int64_t now_ns() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(
             std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

double seconds(const timespec& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

int succeeded(int result, const char* call) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), call);
  return result;
}

void control_epoll(int epoll, int operation, int fd, std::uint32_t events, void* source) {
  epoll_event event{.events = events, .data = {.ptr = source}};
  succeeded(::epoll_ctl(epoll, operation, fd, &event), "epoll_ctl");
}

}  // namespace

EventLoop::EventLoop(std::uint8_t index, std::string thread_name)
    : index_(index),
      slabs_(std::make_shared<SlabPool>()),
      epoll_(succeeded(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")),
      bell_(succeeded(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), "eventfd")),
      alarm_(succeeded(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC), "timerfd_create")) {
  // These two are edge-triggered, so that they need not be read.
  control_epoll(epoll_.get(), EPOLL_CTL_ADD, bell_.get(), EPOLLIN | EPOLLET, nullptr);
  control_epoll(epoll_.get(), EPOLL_CTL_ADD, alarm_.get(), EPOLLIN | EPOLLET, this);
  thread_ = std::thread([this, name = std::move(thread_name)] {
    prepare_thread(name);
    run();
  });
}

EventLoop::~EventLoop() {
  stop();
}

void EventLoop::run() {
  running_loop = this;
  std::array<epoll_event, kEventsPerRound> events;
  std::vector<Task> tasks;
  while (!stopping_) {
    const int count = ::epoll_wait(epoll_.get(), events.data(), kEventsPerRound, may_sleep() ? -1 : 0);
    ASSERT(count >= 0 || errno == EINTR);
    sleeps_.store(false, std::memory_order_relaxed);
    const std::int64_t began_ns = pauses_ ? now_ns() : -1;
    for (ready_ = std::span(events).first(static_cast<std::size_t>(std::max(count, 0))); !ready_.empty();
         ready_ = ready_.subspan(1)) {
      void* const source = ready_.front().data.ptr;
      if (source == this)
        fire_timers();
      else if (source != nullptr)
        static_cast<Watch*>(source)->notify(ready_.front());
    }
    {
      const MutexLock lock(tasks_mutex_);
      tasks.swap(tasks_);
    }
    for (Task& task : tasks)
      if (!stopping_) std::exchange(task, nullptr)();
    tasks.clear();
    if (began_ns >= 0) pauses_->record((now_ns() - began_ns) / 1000);
  }
  running_loop = nullptr;
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  cpu_at_end_ = seconds(used);
}

bool EventLoop::may_sleep() {
  const MutexLock lock(tasks_mutex_);
  sleeps_.store(tasks_.empty(), std::memory_order_relaxed);
  return tasks_.empty();
}

void EventLoop::ring() const {
  ::eventfd_write(bell_.get(), 1);
}

bool EventLoop::in_loop() const {
  return running_loop == this;
}

bool EventLoop::post(Task task) {
  bool must_ring = false;
  {
    const MutexLock lock(tasks_mutex_);
    if (has_ended_) return false;
    must_ring = tasks_.empty() && sleeps_.load(std::memory_order_relaxed);
    tasks_.push_back(std::move(task));
    if (must_ring) ++ringing_;
  }
  if (!must_ring) return true;
  ring();
  --ringing_;
  return true;
}

void EventLoop::post_slow(Task task) {
  ASSERT(in_loop());
  slow_.push_back(std::move(task));
  if (slow_.size() == 1) post([this] { run_slow(); });
}

void EventLoop::run_slow() {
  slow_.front()();
  slow_.pop_front();
  if (!slow_.empty()) post([this] { run_slow(); });
}

TimerId EventLoop::after(std::chrono::nanoseconds delay, Task task) {
  const std::int64_t start_ns = now_ns();
  const std::int64_t deadline_ns =
      start_ns + std::clamp<std::int64_t>(delay.count(), 0, INT64_MAX - start_ns);
  const MutexLock lock(timer_mutex_);
  if (deadline_ns < armed_ns_) arm_timer(deadline_ns);
  return timers_.add(deadline_ns, std::move(task)) | std::uint64_t{index_} << 56;
}

bool EventLoop::cancel(TimerId timer) {
  Task dropped;
  {
    const MutexLock lock(timer_mutex_);
    dropped = timers_.cancel(timer & ~(std::uint64_t{0xff} << 56));
  }
  return dropped != nullptr;
}

void EventLoop::arm_timer(std::int64_t deadline_ns) {
  armed_ns_ = deadline_ns;
  const itimerspec once{.it_interval = {},
                        .it_value = {deadline_ns / kNanosecondsInSecond, deadline_ns % kNanosecondsInSecond}};
  succeeded(::timerfd_settime(alarm_.get(), TFD_TIMER_ABSTIME, &once, nullptr), "timerfd_settime");
}

// New timers do not set the alarm meanwhile, because `armed_ns_` is in the past.
void EventLoop::fire_timers() {
  std::vector<Task> due;
  {
    const MutexLock lock(timer_mutex_);
    timers_.take_due(now_ns(), due);
  }
  {
    const LogBatch together;
    for (Task& task : due) std::exchange(task, nullptr)();
  }
  const MutexLock lock(timer_mutex_);
  armed_ns_ = INT64_MAX;
  if (const auto next = timers_.next_deadline_ns()) arm_timer(*next);
}

double EventLoop::cpu_seconds() const {
  const double ended = cpu_at_end_;
  if (ended >= 0) return ended;
  clockid_t clock{};
  timespec used{};
  auto& thread = const_cast<std::thread&>(thread_);
  if (::pthread_getcpuclockid(thread.native_handle(), &clock) != 0 || ::clock_gettime(clock, &used) != 0)
    return 0;
  return seconds(used);
}

void EventLoop::stop() {
  ASSERT(!in_loop());
  if (!thread_.joinable()) return;
  stopping_ = true;
  ring();
  thread_.join();
  std::vector<Task> dropped;
  {
    const MutexLock lock(tasks_mutex_);
    has_ended_ = true;
    dropped.swap(tasks_);
  }
  // The task of such a caller may have run already, and may have led to the destruction of this loop.
  while (ringing_ > 0) std::this_thread::yield();
  for (Watch* watch : std::exchange(watches_, {})) dropped.push_back(watch->detach());
  std::exchange(slow_, {}).clear();
  dropped.clear();
  const MutexLock lock(timer_mutex_);
  dropped = timers_.clear();
}

std::shared_ptr<const Summary> EventLoop::measure_pauses() {
  auto pauses = std::make_shared<Summary>(1e-6);
  post([this, pauses] { pauses_ = pauses; });
  return pauses;
}

Watch::Watch(EventLoop& loop, int fd) : loop_(loop), fd_(fd) {
  ASSERT(loop.in_loop());
  control_epoll(loop_.epoll_.get(), EPOLL_CTL_ADD, fd_, kNoEvents, this);
  loop_.watches_.insert(this);
}

Watch::~Watch() {
  if (const int fd = release(); fd >= 0) ::close(fd);
}

Task Watch::detach() {
  is_attached_ = false;
  return [reader = std::move(reader_), writer = std::move(writer_)] {};
}

int Watch::release() {
  if (is_attached_) {
    loop_.watches_.erase(this);
    ::epoll_ctl(loop_.epoll_.get(), EPOLL_CTL_DEL, fd_, nullptr);
    for (epoll_event& event : loop_.ready_)
      if (event.data.ptr == this) event.data.ptr = nullptr;
    // The caller may be one of the watchers, and may have no other owner.
    loop_.post(detach());
  }
  return std::exchange(fd_, -1);
}

void Watch::wait_readable(std::shared_ptr<Watcher> watcher) {
  if (!is_attached_) return;
  reader_ = std::move(watcher);
  ask_for(events_ | EPOLLIN);
}

void Watch::wait_writable(std::shared_ptr<Watcher> watcher) {
  if (!is_attached_) return;
  writer_ = std::move(watcher);
  ask_for(events_ | EPOLLOUT);
}

void Watch::ask_for(std::uint32_t events) {
  if (std::exchange(events_, events) != events)
    control_epoll(loop_.epoll_.get(), EPOLL_CTL_MOD, fd_, events == 0 ? kNoEvents : events, this);
}

// A callback can destroy this watch; release() then clears the event's pointer. A watcher that waits again
// during its callback, as most do, costs no system call.
void Watch::notify(const epoll_event& event) {
  constexpr std::uint32_t kEnded = EPOLLERR | EPOLLHUP;
  if (writer_ && (event.events & (EPOLLOUT | kEnded)) != 0) std::exchange(writer_, nullptr)->on_writable();
  if (event.data.ptr == nullptr) return;
  if (reader_ && (event.events & (EPOLLIN | kEnded)) != 0) {
    const LogBatch together;
    std::exchange(reader_, nullptr)->on_readable();
  }
  if (event.data.ptr != nullptr) ask_for((reader_ ? EPOLLIN : 0U) | (writer_ ? EPOLLOUT : 0U));
}

}  // namespace barnabas::network
