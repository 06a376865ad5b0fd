// Compares the backup with the history, after the last write.
#pragma once

#include "node/simulation/clients/workload.h"
#include "node/simulation/system/disks.h"

namespace barnabas::node::simulation {

// Loads each log as a drill does. Throws a Setback while the backup is behind.
void check_backup(Disk& disk, History& history, Client& client);

}  // namespace barnabas::node::simulation
