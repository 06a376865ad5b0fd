// Checks a new change before it is planned.
#pragma once

#include "controller/api_error.h"
#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

// Whether the id belongs to a broker, a voter, a registered controller or a replica.
bool is_known_node(const Situation& now, std::int32_t node);
// For a rebalance, a removal or a factor.
ApiResult<Intent> intent_of(const Situation& now, const ChangeCommand& command);
// Adds the intent of the command to `now`, and checks it.
ApiResult<Intent> admit(Situation& now, const ChangeCommand& command);
// In these two, `now` includes the intent.
ApiError check_intent(const Situation& now, const Intent& intent);
// What the user should know about the change and its moves.
std::vector<std::string> remarks_on(const Situation& now, const Intent& intent,
                                    const std::vector<Move>& moves);

}  // namespace barnabas::controller::balance
