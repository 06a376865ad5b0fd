// Compares the backup with the history.
#pragma once

#include "node/simulation/clients/workload.h"
#include "node/simulation/system/disks.h"

namespace barnabas::node::simulation {

// After the last write, loads each log as a drill does. Throws a Setback while the backup is behind.
void check_backup(Disk& disk, History& history, Client& client);
// The same for the oldest kept point and some later ones, also with the topics that were deleted since.
void check_points(Disk& disk, History& history, const Plan& plan);

}  // namespace barnabas::node::simulation
