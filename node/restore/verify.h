// Reads all records of a point, without a cluster.
#pragma once

#include "node/restore/restore_plan.h"

namespace barnabas::node {

// Takes the point that restore() would. Returns a sentence for each thing that is missing or damaged. Any
// thread may call `print`, but one at a time.
std::vector<std::string> verify_backup(storage::ObjectStore& store, RestoreChoice choice,
                                       const PrintLine& print);
// The same for the logs of a plan. Adds to its problems.
void verify_plan(storage::ObjectStore& store, RestorePlan& plan, const PrintLine& print);

}  // namespace barnabas::node
