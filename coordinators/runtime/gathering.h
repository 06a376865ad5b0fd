// Combines the results of several shards into one response.
#pragma once

#include <cstddef>
#include <utility>

#include "common/mutex.h"
#include "coordinators/runtime/answerer.h"

namespace barnabas::coordinators {

// Thread-safe; shared by the callbacks that deliver the parts. Responds after the last part, or at once if
// `missing` is 0.
template <class Parts>
class Gathering {
 public:
  Gathering(Parts parts, std::size_t missing, Answerer<Parts> answerer)
      : parts_(std::move(parts)), missing_(missing), answerer_(std::move(answerer)) {
    if (missing_ == 0) answerer_(std::move(parts_));
  }

  // `put` stores one part.
  template <class Put>
  void part(Put put) {
    ReleasableLock lock(mutex_);
    put(parts_);
    if (--missing_ > 0) return;
    Parts all = std::move(parts_);
    lock.unlock();
    answerer_(std::move(all));
  }

 private:
  Mutex mutex_;
  Parts parts_ GUARDED_BY(mutex_);
  std::size_t missing_ GUARDED_BY(mutex_);
  Answerer<Parts> answerer_;
};

}  // namespace barnabas::coordinators
