// One seed from the first start of the nodes to the last check.
#pragma once

#include "node/simulation/plan.h"

namespace barnabas::node::simulation {

// Needs the scheduler. Ends the program with its report.
[[noreturn]] void run_round(const Plan& plan);

}  // namespace barnabas::node::simulation
