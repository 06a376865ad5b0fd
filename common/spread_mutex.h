// For data that all threads read in each request and that rarely changes. The readers of a SharedMutex or of
// an atomic shared_ptr all write to one cache line; here each thread has its own.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <shared_mutex>
#include <utility>

#include "common/mutex.h"

namespace barnabas {

// A reader locks only the part of its thread. A writer locks all parts.
class BARNABAS_LOCK_ATTRIBUTE(capability("shared_mutex")) SpreadMutex {
 public:
  static constexpr std::size_t kParts = 32;
  static std::size_t own_part() {
    static std::atomic<std::size_t> threads{0};
    thread_local const std::size_t part = threads++ % kParts;
    return part;
  }

  void lock() BARNABAS_LOCK_ATTRIBUTE(acquire_capability()) {
    for (Part& part : parts_) part.mutex.lock();
  }
  void unlock() BARNABAS_LOCK_ATTRIBUTE(release_capability()) {
    for (Part& part : parts_) part.mutex.unlock();
  }
  void lock_shared() BARNABAS_LOCK_ATTRIBUTE(acquire_shared_capability()) {
    parts_[own_part()].mutex.lock_shared();
  }
  void unlock_shared() BARNABAS_LOCK_ATTRIBUTE(release_shared_capability()) {
    parts_[own_part()].mutex.unlock_shared();
  }

 private:
  struct alignas(64) Part {
    std::shared_mutex mutex;
  };
  std::array<Part, kParts> parts_;
};

// Holds a SpreadMutex for reading until the end of the scope.
class BARNABAS_LOCK_ATTRIBUTE(scoped_lockable) SpreadReadLock {
 public:
  explicit SpreadReadLock(SpreadMutex& mutex) BARNABAS_LOCK_ATTRIBUTE(acquire_shared_capability(mutex))
      : mutex_(mutex) {
    mutex_.lock_shared();
  }
  ~SpreadReadLock() BARNABAS_LOCK_ATTRIBUTE(release_generic_capability()) { mutex_.unlock_shared(); }
  SpreadReadLock(const SpreadReadLock&) = delete;

 private:
  SpreadMutex& mutex_;
};

// Holds a SpreadMutex for writing until the end of the scope.
class BARNABAS_LOCK_ATTRIBUTE(scoped_lockable) SpreadWriteLock {
 public:
  explicit SpreadWriteLock(SpreadMutex& mutex) BARNABAS_LOCK_ATTRIBUTE(acquire_capability(mutex))
      : mutex_(mutex) {
    mutex_.lock();
  }
  ~SpreadWriteLock() BARNABAS_LOCK_ATTRIBUTE(release_capability()) { mutex_.unlock(); }
  SpreadWriteLock(const SpreadWriteLock&) = delete;

 private:
  SpreadMutex& mutex_;
};

// Like an atomic shared_ptr. The results of load() have a reference count for each part, too.
template <class Value>
class SpreadPointer {
 public:
  using Pointer = std::shared_ptr<const Value>;

  SpreadPointer() = default;
  explicit SpreadPointer(const Pointer& value) { store(value); }

  Pointer load() const {
    const SpreadReadLock lock(mutex_);
    return parts_[SpreadMutex::own_part()];
  }
  void store(const Pointer& value) {
    std::array<Pointer, SpreadMutex::kParts> parts;
    if (value)
      for (Pointer& part : parts) part = Pointer(std::make_shared<const Owner>(value), value.get());
    const SpreadWriteLock lock(mutex_);
    parts_.swap(parts);
  }

 private:
  struct Owner {
    explicit Owner(Pointer owned) : value(std::move(owned)) {}
    Pointer value;
    std::array<char, 48> padding{};  // keeps the next count out of this one's cache line
  };

  mutable SpreadMutex mutex_;
  std::array<Pointer, SpreadMutex::kParts> parts_ GUARDED_BY(mutex_);
};

}  // namespace barnabas
