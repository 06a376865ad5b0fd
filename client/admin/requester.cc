#include "client/admin/requester.h"

#include <algorithm>
#include <thread>

namespace barnabas::client {

std::promise<void> Arrival::promise() {
  std::promise<void> made;
  future_ = made.get_future();
  return made;
}

bool Arrival::wait() const {
  constexpr std::chrono::milliseconds kUntilStalled(50);
  // The sender's own timeout says more, and so comes first.
  constexpr std::chrono::milliseconds kGrace(50);
  while (on_stall_ && future_.wait_for(kUntilStalled) != std::future_status::ready &&
         std::chrono::steady_clock::now() < deadline_)
    on_stall_();
  if (deadline_ != Time::max()) return future_.wait_until(deadline_ + kGrace) == std::future_status::ready;
  future_.wait();
  return true;
}

Admin Requester::admin() const {
  return {*sender_, {.total = time_left(), .attempt = time_left()}, any_};
}

std::chrono::milliseconds Requester::time_left() const {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(timeout_ - std::chrono::steady_clock::now());
  return std::max(left, std::chrono::milliseconds(1));
}

Requester Requester::within(std::chrono::milliseconds time) const {
  Requester copy = *this;
  copy.deadline_ = std::min<Time>(deadline_, std::chrono::steady_clock::now() + time);
  return copy;
}

Requester Requester::unfiltered() const {
  Requester copy = *this;
  if (unfiltered_ != nullptr) copy.sender_ = unfiltered_;
  return copy;
}

Requester Requester::at(std::int32_t broker) const {
  Requester copy = *this;
  copy.any_ = node(broker);
  return copy;
}

bool Requester::pause() {
  constexpr std::chrono::milliseconds kMaxPause(20);
  if (std::chrono::steady_clock::now() + pause_ >= deadline_) return false;
  if (on_stall_ && pause_ == kMaxPause) on_stall_();
  std::this_thread::sleep_for(pause_);
  pause_ = std::min(pause_ * 2, kMaxPause);
  return true;
}

}  // namespace barnabas::client
