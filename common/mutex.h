// Mutexes whose use clang checks: `./dev locks` rejects code that accesses a GUARDED_BY member, or calls a
// REQUIRES function, without the lock. The types wrap those of the standard library and cost the same; for
// g++ the attributes are empty.
//
//   Mutex mutex_;
//   std::deque<Task> queue_ GUARDED_BY(mutex_);
//   void start() REQUIRES(mutex_);
//
// The check treats a lambda as a function of its own. One that runs under the lock says so:
// `[this]() REQUIRES(mutex_) { ... }`.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <utility>

#if defined(__clang__)
#define BARNABAS_LOCK_ATTRIBUTE(...) __attribute__((__VA_ARGS__))
#else
#define BARNABAS_LOCK_ATTRIBUTE(...)
#endif

// For members: the mutex to hold for any access; for pointers, the mutex to hold for access to the target.
#define GUARDED_BY(mutex) BARNABAS_LOCK_ATTRIBUTE(guarded_by(mutex))
#define PT_GUARDED_BY(mutex) BARNABAS_LOCK_ATTRIBUTE(pt_guarded_by(mutex))
// For functions: the caller must hold the mutex, or must not hold it.
#define REQUIRES(...) BARNABAS_LOCK_ATTRIBUTE(requires_capability(__VA_ARGS__))
#define EXCLUDES(...) BARNABAS_LOCK_ATTRIBUTE(locks_excluded(__VA_ARGS__))
// For a mutex: the mutexes that a thread locks after this one, if it needs both.
#define ACQUIRED_BEFORE(...) BARNABAS_LOCK_ATTRIBUTE(acquired_before(__VA_ARGS__))
// Exempts a function from the check. Needs a comment with the reason.
#define NO_THREAD_SAFETY_ANALYSIS BARNABAS_LOCK_ATTRIBUTE(no_thread_safety_analysis)

namespace barnabas {

class BARNABAS_LOCK_ATTRIBUTE(capability("mutex")) Mutex {
 public:
  Mutex() = default;
  Mutex(const Mutex&) = delete;

  void lock() BARNABAS_LOCK_ATTRIBUTE(acquire_capability()) { mutex_.lock(); }
  void unlock() BARNABAS_LOCK_ATTRIBUTE(release_capability()) { mutex_.unlock(); }
  // After success, `const MutexLock lock(mutex, std::adopt_lock)` unlocks it at the end of the scope.
  bool try_lock() BARNABAS_LOCK_ATTRIBUTE(try_acquire_capability(true)) { return mutex_.try_lock(); }
  // The same, but waits so long. Without a time, it waits until it succeeds.
  bool try_lock_for(std::optional<std::chrono::milliseconds> time)
      BARNABAS_LOCK_ATTRIBUTE(try_acquire_capability(true)) {
    if (time) return mutex_.try_lock() || await(*time);
    mutex_.lock();
    return true;
  }
  // Does nothing; tells the check that the mutex is locked where it cannot see that. Say why at the call.
  void assume_locked() const BARNABAS_LOCK_ATTRIBUTE(assert_capability(this)) {}

 private:
  friend class ReleasableLock;
  bool await(std::chrono::milliseconds time);

  std::mutex mutex_;
};

// Holds a mutex until the end of the scope.
class BARNABAS_LOCK_ATTRIBUTE(scoped_lockable) MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) BARNABAS_LOCK_ATTRIBUTE(acquire_capability(mutex)) : mutex_(mutex) {
    mutex_.lock();
  }
  MutexLock(Mutex& mutex, std::adopt_lock_t) REQUIRES(mutex) : mutex_(mutex) {}
  ~MutexLock() BARNABAS_LOCK_ATTRIBUTE(release_capability()) { mutex_.unlock(); }
  MutexLock(const MutexLock&) = delete;

 private:
  Mutex& mutex_;
};

// As MutexLock, but may be released early and locked again, and can wait for a Condition.
class BARNABAS_LOCK_ATTRIBUTE(scoped_lockable) ReleasableLock {
 public:
  explicit ReleasableLock(Mutex& mutex) BARNABAS_LOCK_ATTRIBUTE(acquire_capability(mutex))
      : lock_(mutex.mutex_) {}
  ~ReleasableLock() BARNABAS_LOCK_ATTRIBUTE(release_capability()) {}
  ReleasableLock(const ReleasableLock&) = delete;

  void lock() BARNABAS_LOCK_ATTRIBUTE(acquire_capability()) { lock_.lock(); }
  void unlock() BARNABAS_LOCK_ATTRIBUTE(release_capability()) { lock_.unlock(); }

 private:
  friend class Condition;
  std::unique_lock<std::mutex> lock_;
};

// A std::condition_variable. The waits release the lock, which must be held, while they block.
class Condition {
 public:
  void notify_one() noexcept { condition_.notify_one(); }
  void notify_all() noexcept { condition_.notify_all(); }

  template <class Predicate>
  void wait(ReleasableLock& lock, Predicate predicate) {
    condition_.wait(lock.lock_, std::move(predicate));
  }
  // May return early.
  template <class Rep, class Period>
  void wait_for(ReleasableLock& lock, std::chrono::duration<Rep, Period> time) {
    condition_.wait_for(lock.lock_, time);
  }
  // Returns the last result of `predicate`.
  template <class Rep, class Period, class Predicate>
  bool wait_for(ReleasableLock& lock, std::chrono::duration<Rep, Period> time, Predicate predicate) {
    return condition_.wait_for(lock.lock_, time, std::move(predicate));
  }

 private:
  std::condition_variable condition_;
};

class BARNABAS_LOCK_ATTRIBUTE(capability("shared_mutex")) SharedMutex {
 public:
  SharedMutex() = default;
  SharedMutex(const SharedMutex&) = delete;

  void lock() BARNABAS_LOCK_ATTRIBUTE(acquire_capability()) { mutex_.lock(); }
  void unlock() BARNABAS_LOCK_ATTRIBUTE(release_capability()) { mutex_.unlock(); }
  void lock_shared() BARNABAS_LOCK_ATTRIBUTE(acquire_shared_capability()) { mutex_.lock_shared(); }
  void unlock_shared() BARNABAS_LOCK_ATTRIBUTE(release_shared_capability()) { mutex_.unlock_shared(); }
  // As Mutex::try_lock_for.
  bool try_lock_shared_for(std::optional<std::chrono::milliseconds> time)
      BARNABAS_LOCK_ATTRIBUTE(try_acquire_shared_capability(true)) {
    if (time) return mutex_.try_lock_shared() || await_shared(*time);
    mutex_.lock_shared();
    return true;
  }

 private:
  bool await_shared(std::chrono::milliseconds time);

  std::shared_mutex mutex_;
};

// Holds a shared mutex for reading until the end of the scope.
class BARNABAS_LOCK_ATTRIBUTE(scoped_lockable) SharedLock {
 public:
  explicit SharedLock(SharedMutex& mutex) BARNABAS_LOCK_ATTRIBUTE(acquire_shared_capability(mutex))
      : mutex_(mutex) {
    mutex_.lock_shared();
  }
  SharedLock(SharedMutex& mutex, std::adopt_lock_t) BARNABAS_LOCK_ATTRIBUTE(requires_shared_capability(mutex))
      : mutex_(mutex) {}
  ~SharedLock() BARNABAS_LOCK_ATTRIBUTE(release_generic_capability()) { mutex_.unlock_shared(); }
  SharedLock(const SharedLock&) = delete;

 private:
  SharedMutex& mutex_;
};

// Holds a shared mutex for writing until the end of the scope.
class BARNABAS_LOCK_ATTRIBUTE(scoped_lockable) ExclusiveLock {
 public:
  explicit ExclusiveLock(SharedMutex& mutex) BARNABAS_LOCK_ATTRIBUTE(acquire_capability(mutex))
      : mutex_(mutex) {
    mutex_.lock();
  }
  ~ExclusiveLock() BARNABAS_LOCK_ATTRIBUTE(release_capability()) { mutex_.unlock(); }
  ExclusiveLock(const ExclusiveLock&) = delete;

 private:
  SharedMutex& mutex_;
};

}  // namespace barnabas
