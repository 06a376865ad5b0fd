#include "controller/waiting_replies.h"

#include <utility>

namespace barnabas::controller {

void WaitingReplies::add(Send send) {
  replies_.push_back({active_.next_offset(), active_.quorum().core().epoch(), std::move(send)});
}

void WaitingReplies::settle(const ApiError& failure) {
  while (!replies_.empty()) {
    Reply& reply = replies_.front();
    const bool still_leads = active_.quorum().leads() && reply.epoch == active_.quorum().core().epoch();
    if (failure.ok() && still_leads && reply.end_offset > active_.quorum().core().high_watermark()) return;
    Send send = std::move(reply.send);
    replies_.pop_front();
    send(!failure.ok() || still_leads ? failure : ApiError(protocol::ErrorCode::kNotController));
  }
}

}  // namespace barnabas::controller
