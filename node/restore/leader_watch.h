// Watches the leaders of a restore load their records.
#pragma once

#include "node/restore/restore_plan.h"

namespace barnabas::node {

// Waits for as long as the replicas grow, and prints their progress. Calls `finish` for each topic whose
// partitions are all served. Adds the others to the plan's problems.
void await_leaders(RestoreClient& client, RestorePlan& plan, const PrintLine& print,
                   FunctionRef<void(PlannedTopic&)> finish);

// Leaders report the batches that they could not read as lost. Adds these to the problems, or returns false
// if the brokers tell nothing.
bool note_losses(RestoreClient& client, RestorePlan& plan);

}  // namespace barnabas::node
