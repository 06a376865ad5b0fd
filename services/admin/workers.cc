#include "services/admin/workers.h"

namespace barnabas::admin {
namespace {

thread_local Workers* place_owner = nullptr;  // null unless the thread's task has a place

}  // namespace

void Workers::step_aside() {
  if (Workers* const workers = std::exchange(place_owner, nullptr)) workers->pass_place();
}

void Workers::run(Work work) {
  {
    const MutexLock lock(mutex_);
    if (free_places_ == 0) return waiting_.push_back(std::move(work));
    --free_places_;
  }
  start(std::move(work));
}

void Workers::stop() {
  threads_.stop();
  std::deque<Work> dropped;  // their destructors answer requests, so they run without the lock
  const MutexLock lock(mutex_);
  dropped.swap(waiting_);
}

void Workers::start(Work work) {
  threads_.run([this, own = std::move(work)]() mutable {
    place_owner = this;
    own();
    step_aside();
  });
}

void Workers::pass_place() {
  Work next;
  {
    const MutexLock lock(mutex_);
    if (waiting_.empty()) {
      ++free_places_;
      return;
    }
    next = std::move(waiting_.front());
    waiting_.pop_front();
  }
  start(std::move(next));
}

}  // namespace barnabas::admin
