// The log writes and answers that an operation on a group shard leaves to its host
// (coordinators/runtime/effects.h).
#pragma once

#include <utility>

#include "coordinators/groups/commands.h"
#include "coordinators/groups/group_records.h"
#include "coordinators/runtime/effects.h"
#include "coordinators/runtime/log_errors.h"

namespace barnabas::groups {

using Effects = coordinators::Effects<GroupRecord>;
using Write = coordinators::Write<GroupRecord>;
using WriteDone = coordinators::WriteDone<GroupRecord>;

// Answers once the records are committed. If they are not, the answer is only the error.
template <class Reply>
WriteDone answer_after_write(Answerer<Reply> answerer, Reply reply) {
  return [answerer = std::move(answerer), reply = std::move(reply)](ErrorCode error, Instant,
                                                                    Effects& more) mutable {
    if (error != ErrorCode::kNone) {
      reply = Reply();
      reply.error = coordinators::coordinator_error(error);
    }
    more.answer(std::move(answerer), std::move(reply));
  };
}

}  // namespace barnabas::groups
