#include "services/admin/cluster/thread_share.h"

#include <utility>

namespace barnabas::admin::cluster {

void ThreadShare::run(Task task) {
  {
    const MutexLock lock(mutex_);
    waiting_.push_back(std::move(task));
    if (unused_ == 0) return;
    --unused_;
  }
  run_blocking_([self = shared_from_this()] {
    while (Task next = self->take()) next();
  });
}

Task ThreadShare::take() {
  const MutexLock lock(mutex_);
  if (waiting_.empty()) {
    ++unused_;
    return nullptr;
  }
  Task next = std::move(waiting_.front());
  waiting_.pop_front();
  return next;
}

}  // namespace barnabas::admin::cluster
