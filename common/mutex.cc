#include "common/mutex.h"

#include <pthread.h>

namespace barnabas {
namespace {

// By the time of day, because ThreadSanitizer does not know the functions for other clocks.
timespec lock_deadline(std::chrono::milliseconds time) {
  const std::chrono::nanoseconds end = (std::chrono::system_clock::now() + time).time_since_epoch();
  const auto seconds = std::chrono::floor<std::chrono::seconds>(end);
  return {seconds.count(), (end - seconds).count()};
}

}  // namespace

bool Mutex::await(std::chrono::milliseconds time) {
  const timespec end = lock_deadline(time);
  return ::pthread_mutex_timedlock(mutex_.native_handle(), &end) == 0;
}

bool SharedMutex::await_shared(std::chrono::milliseconds time) {
  const timespec end = lock_deadline(time);
  return ::pthread_rwlock_timedrdlock(static_cast<pthread_rwlock_t*>(mutex_.native_handle()), &end) == 0;
}

}  // namespace barnabas
