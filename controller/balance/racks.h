// Says what protection against the failure of a rack a change gives up.
#pragma once

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

// Brokers without a rack count as one rack. The texts name no topics.
std::vector<std::string> remarks_on_racks(const Situation& now, const Intent& intent,
                                          const std::vector<Move>& moves);

}  // namespace barnabas::controller::balance
