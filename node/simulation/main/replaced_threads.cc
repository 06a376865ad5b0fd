// The C library's threads, locks, clocks and random bytes, on the scheduler. Before that exists, the program
// has only one thread.
#include <linux/futex.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <span>

#include "common/assert.h"
#include "node/simulation/main/replaced.h"
#include "node/simulation/system/scheduler.h"
#include "node/simulation/system/stalls.h"

extern "C" char etext;  // the end of the program's code, which lies below the shared libraries

namespace barnabas::node::simulation {
namespace {

// Lies in the zeroed memory of a mutex or of a lock for readers and writers.
struct LockState {
  int writer;  // a thread's number
  int holder;  // the writer, or the last reader while it reads
  int holds;
  bool has_waiters;
};
static_assert(sizeof(LockState) <= offsetof(pthread_mutex_t, __data.__kind));

bool try_acquire(LockState& lock, bool is_shared, bool is_recursive) {
  const int self = Scheduler::instance() != nullptr ? scheduler().thread_number() : 1;
  if (lock.holds > 0 && !(is_shared && lock.writer == 0) && !(is_recursive && lock.writer == self))
    return false;
  lock.writer = is_shared ? 0 : self;
  lock.holder = self;
  ++lock.holds;
  return true;
}

// A thread is interrupted neither under its innermost lock nor in a shared library. So a killed node holds no
// lock that the nodes share, such as that of the log or of OpenSSL.
[[gnu::always_inline]] inline void maybe_interrupt_caller() {
  const void* const place = __builtin_return_address(0);
  if (Scheduler::instance() != nullptr && place < &etext) scheduler().maybe_interrupt_at(place);
}

int acquire(LockState& lock, bool is_shared, bool is_recursive = false) {
  while (!try_acquire(lock, is_shared, is_recursive)) {
    const bool waits_for_its_own_lock = lock.writer == scheduler().thread_number();
    ASSERT(!waits_for_its_own_lock);
    lock.has_waiters = true;
    note_awaited_lock(&lock.holder);
    scheduler().wait(&lock);
    note_awaited_lock(nullptr);
  }
  return 0;
}

// What the clock showed at the start of the round.
Time origin_of(clockid_t clock) {
  const bool is_of_day = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  return is_of_day ? scheduler().time_of_day() - scheduler().now() : kUptime;
}

int acquire_until(LockState& lock, bool is_shared, const timespec& end) {
  while (!try_acquire(lock, is_shared, false)) {
    lock.has_waiters = true;
    if (!scheduler().wait(&lock, time_of(end) - origin_of(CLOCK_REALTIME))) return ETIMEDOUT;
  }
  return 0;
}

void unlock(LockState& lock) {
  if (Scheduler::instance() != nullptr && lock.holder == scheduler().thread_number()) lock.holder = 0;
  if (--lock.holds > 0) return;
  lock.writer = 0;
  if (std::exchange(lock.has_waiters, false)) scheduler().wake(&lock);
}

LockState& state_of(void* lock) {
  return *static_cast<LockState*>(lock);
}

bool is_recursive(const pthread_mutex_t* mutex) {
  return (mutex->__data.__kind & PTHREAD_MUTEX_RECURSIVE) != 0;
}

int await_condition(const void* condition, void* mutex, Time deadline) {
  scheduler().maybe_interrupt();
  unlock(state_of(mutex));
  const bool was_woken = scheduler().wait(condition, deadline);
  acquire(state_of(mutex), false);
  return was_woken ? 0 : ETIMEDOUT;
}

int notify(const void* condition, int most) {
  if (Scheduler::instance() != nullptr) scheduler().wake(condition, most);
  return 0;
}

}  // namespace

REPLACE(int, pthread_create, pthread_t* handle, const void*, void* (*work)(void*), void* argument) {
  *handle = scheduler().spawn(scheduler().process(), [work, argument] { work(argument); });
  if (scheduler().dice().one_in(2)) scheduler().yield();
  return 0;
}
REPLACE(int, pthread_join, pthread_t handle, void**) {
  scheduler().join(handle);
  return 0;
}
REPLACE(int, sched_yield, void) {
  scheduler().sleep(100us);
  return 0;
}
// A thread with a low priority would hold up all others.
REPLACE(int, setpriority, int, id_t, int) {
  return 0;
}
REPLACE(void, _Exit, int) {
  scheduler().process().exit();
  scheduler().wait(nullptr);
}

REPLACE(int, pthread_mutex_lock, pthread_mutex_t* mutex) {
  maybe_interrupt_caller();
  return acquire(state_of(mutex), false, is_recursive(mutex));
}
REPLACE(int, pthread_mutex_trylock, pthread_mutex_t* mutex) {
  maybe_interrupt_caller();
  return try_acquire(state_of(mutex), false, is_recursive(mutex)) ? 0 : EBUSY;
}
REPLACE(int, pthread_mutex_timedlock, void* mutex, const timespec* end) {
  return acquire_until(state_of(mutex), false, *end);
}
REPLACE(int, pthread_rwlock_tryrdlock, void* lock) {
  maybe_interrupt_caller();
  return try_acquire(state_of(lock), true, false) ? 0 : EBUSY;
}
REPLACE(int, pthread_rwlock_timedrdlock, void* lock, const timespec* end) {
  return acquire_until(state_of(lock), true, *end);
}
REPLACE(int, pthread_mutex_unlock, void* mutex) {
  unlock(state_of(mutex));
  maybe_interrupt_caller();
  return 0;
}
REPLACE(int, pthread_rwlock_rdlock, void* lock) {
  maybe_interrupt_caller();
  return acquire(state_of(lock), true);
}
REPLACE(int, pthread_rwlock_wrlock, void* lock) {
  maybe_interrupt_caller();
  return acquire(state_of(lock), false);
}
REPLACE(int, pthread_rwlock_unlock, void* lock) {
  unlock(state_of(lock));
  maybe_interrupt_caller();
  return 0;
}

REPLACE(int, pthread_once, int* state, void (*work)()) {
  enum : int { kNew, kRunning, kDone };
  while (*state == kRunning) scheduler().wait(state);
  if (*state == kDone) return 0;
  *state = kRunning;
  work();
  *state = kDone;
  return notify(state, INT32_MAX);
}

REPLACE(int, pthread_cond_wait, void* condition, void* mutex) {
  return await_condition(condition, mutex, kNever);
}
REPLACE(int, pthread_cond_clockwait, void* condition, void* mutex, clockid_t clock, const timespec* end) {
  return await_condition(condition, mutex, time_of(*end) - origin_of(clock));
}
REPLACE(int, pthread_cond_signal, void* condition) {
  return notify(condition, 1);
}
REPLACE(int, pthread_cond_broadcast, void* condition) {
  return notify(condition, INT32_MAX);
}

// The C++ library calls this for the futexes of futures and of static variables.
REPLACE(long, syscall, long number, const int* word, int operation, int value, const timespec* limit) {
  ASSERT(number == SYS_futex);
  const int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE) return notify(word, value);
  const clockid_t clock = (operation & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  const Time start = command == FUTEX_WAIT ? scheduler().now() : -origin_of(clock);
  if (*word != value || scheduler().wait(word, limit != nullptr ? start + time_of(*limit) : kNever)) return 0;
  errno = ETIMEDOUT;
  return -1;
}

REPLACE(int, clock_gettime, clockid_t clock, timespec* time) {
  const Time now = Scheduler::instance() != nullptr ? scheduler().read_clock() + origin_of(clock) : kUptime;
  *time = {now / 1s, (now % 1s).count()};
  return 0;
}
REPLACE(time_t, time, time_t* copy) {
  const time_t seconds = Scheduler::instance() != nullptr ? scheduler().time_of_day() / 1s : 0;
  if (copy != nullptr) *copy = seconds;
  return seconds;
}
REPLACE(int, nanosleep, const timespec* time, timespec*) {
  scheduler().sleep(time_of(*time));
  return 0;
}

REPLACE(ssize_t, getrandom, std::uint8_t* bytes, std::size_t count, unsigned) {
  for (std::uint8_t& byte : std::span(bytes, count))
    byte = Scheduler::instance() != nullptr ? static_cast<std::uint8_t>(scheduler().dice().next()) : 1;
  return static_cast<ssize_t>(count);
}

}  // namespace barnabas::node::simulation

// A thread belongs to one simulated process, so each has its own executor.
std::shared_ptr<barnabas::Executor> barnabas::Executor::of_process() {
  auto& current = node::simulation::scheduler().process().executor;
  auto executor = current.lock();
  if (!executor) current = executor = std::make_shared<Executor>();
  return executor;
}
