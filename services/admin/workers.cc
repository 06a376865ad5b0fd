#include "services/admin/workers.h"

namespace barnabas::services {
namespace {

thread_local Workers* place_owner = nullptr;  // null unless the thread's task has a place
thread_local std::chrono::steady_clock::time_point place_taken_at;

constexpr std::chrono::milliseconds kMaxStandstill(40);
constexpr std::chrono::seconds kMaxTurn(2);

}  // namespace

void Workers::step_aside() {
  if (Workers* const workers = std::exchange(place_owner, nullptr)) workers->pass_place();
}

void Workers::note_stall() {
  if (place_owner == nullptr) return;
  const auto now = std::chrono::steady_clock::now();
  if (now - place_owner->last_end_.load() > kMaxStandstill || now - place_taken_at > kMaxTurn) step_aside();
}

void Workers::run(Task work) {
  {
    const MutexLock lock(mutex_);
    if (free_places_ == 0) return waiting_.push_back(std::move(work));
    --free_places_;
  }
  start(std::move(work));
}

void Workers::stop() {
  turns_.stop();
  threads_.stop();
  std::deque<Task> dropped;  // their destructors answer requests, so they run without the lock
  const MutexLock lock(mutex_);
  dropped.swap(waiting_);
}

void Workers::start(Task work) {
  threads_.run([this, own = std::move(work)]() mutable {
    place_owner = this;
    place_taken_at = std::chrono::steady_clock::now();
    {
      const LargeWork large(turns_, step_aside);
      std::exchange(own, nullptr)();  // what it holds is freed within its turn
    }
    last_end_ = std::chrono::steady_clock::now();
    step_aside();
  });
}

void Workers::pass_place() {
  Task next;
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

}  // namespace barnabas::services
