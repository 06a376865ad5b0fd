// Says why a move does not advance. Each cause follows from the metadata or from a broker's report.
#pragma once

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

// Empty unless the move waits for a leader, a broker or a disk.
std::string obstacle_of(const Situation& now, const Move& move);
// For a running move without an obstacle, whose remaining bytes do not fall.
std::string cause_of_stall(const Situation& now, const Move& move);

}  // namespace barnabas::controller::balance
