// Damages the files of a node that is down.
#pragma once

#include <string>
#include <vector>

#include "node/simulation/system/dice.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::node::simulation {

// Changes, cuts or removes one file in each of a few partitions, and returns their names.
std::vector<std::string> damage_partitions(storage::SimulatedFileSystem& files, Dice& dice);

}  // namespace barnabas::node::simulation
