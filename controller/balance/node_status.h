// Describes the nodes, and what the stop of each would do.
#pragma once

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

// Sorted by id. The texts name no topics, because the caller may lack the right to see them.
std::vector<NodeStatus> describe_nodes(const Situation& now);

}  // namespace barnabas::controller::balance
