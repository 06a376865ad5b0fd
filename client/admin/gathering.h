// Combines the responses of several nodes.
#pragma once

#include <utility>

#include "client/callback.h"
#include "common/mutex.h"

namespace barnabas::client {

// The callback of each request holds a shared_ptr to it. `done` gets the value when the last one has ended.
template <class T>
class Gathering {
 public:
  explicit Gathering(Callback<T> done) : done_(std::move(done)) {}
  ~Gathering() { done_(std::move(value_)); }
  Gathering(const Gathering&) = delete;

  // Calls `change` with the value, unless there is an error. Any thread.
  template <class Change>
  void add(Change change) {
    const MutexLock lock(mutex_);
    if (value_) change(*value_);
  }
  // Replaces the value. The first error stays.
  void fail(Error error) {
    const MutexLock lock(mutex_);
    if (value_) value_ = unexpected(std::move(error));
  }

 private:
  Callback<T> done_;
  Mutex mutex_;
  Result<T, Error> value_ GUARDED_BY(mutex_) = T();
};

}  // namespace barnabas::client
