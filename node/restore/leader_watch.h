// Watches the leaders of a restore load their records.
#pragma once

#include "node/restore/restore_plan.h"

namespace barnabas::node {

// Waits for as long as the replicas grow, and prints their progress. Calls `finish` for each topic whose
// partitions are all served. Adds the others to the plan's problems, and the records that were damaged.
void await_leaders(RestoreClient& client, RestorePlan& plan, const PrintLine& print,
                   FunctionRef<void(PlannedTopic&)> finish);

}  // namespace barnabas::node
