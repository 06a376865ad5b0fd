// Replies to decisions whose records are not committed yet.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>

#include "controller/active_controller.h"

namespace barnabas::controller {

// Used on the thread of the controller, which must outlive this object.
class WaitingReplies {
 public:
  // Sends the reply if `failure` is not set, else a refusal. A refused change may still be committed later.
  using Send = std::move_only_function<void(const ApiError& failure)>;

  explicit WaitingReplies(const ActiveController& active) : active_(active) {}

  // Call right after the decision. The reply waits for all records so far, because the decision may depend on
  // them.
  void add(Send send);
  // Sends the replies whose records are committed, in the order of their decisions. Refuses all replies if
  // `failure` is set, and those of a leadership that has ended.
  void settle(const ApiError& failure);

 private:
  struct Reply {
    std::int64_t end_offset;  // of the log after the decision
    std::int32_t epoch;
    Send send;
  };

  const ActiveController& active_;
  std::deque<Reply> replies_;
};

}  // namespace barnabas::controller
