#include "services/admin/cluster/requester.h"

#include <algorithm>
#include <thread>

#include "common/text.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {

BackendError backend_error_of(const client::Error& error) {
  using Kind = BackendError::Kind;
  switch (error.kind) {
    case client::Error::Kind::kRefused:
      return backend_error(error.code, error.message);
    case client::Error::Kind::kUnsupportedVersion:
      return {Kind::kUnsupported, concat("The brokers do not support this: ", error.message)};
    case client::Error::Kind::kMalformedResponse:
      return {Kind::kInternal, error.to_string()};
    case client::Error::Kind::kNotAuthenticated:
    case client::Error::Kind::kCannotConnect:
    case client::Error::Kind::kDisconnected:
    case client::Error::Kind::kTimedOut:
    case client::Error::Kind::kStopped:
      break;
  }
  return {Kind::kRetriable, concat("The cluster does not respond: ", error.to_string())};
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
  copy.any_ = {client::Target::Kind::kNode, broker};
  return copy;
}

bool Requester::pause() {
  constexpr std::chrono::milliseconds kLongestPause(20);
  if (std::chrono::steady_clock::now() + pause_ >= deadline_) return false;
  std::this_thread::sleep_for(pause_);
  pause_ = std::min(pause_ * 2, kLongestPause);
  return true;
}

}  // namespace barnabas::admin::cluster
