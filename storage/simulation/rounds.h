// Runs simulated worlds one after the other and shortens the steps of a failure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "storage/simulation/steps.h"
#include "storage/simulation/violation.h"
#include "storage/simulation/world.h"

namespace barnabas::simulation {

struct Failure {
  std::uint64_t seed = 0;
  Violation violation;
  std::vector<Step> steps;  // the last step caused it, or the start after it
};

struct RoundReport {
  World::Counts counts;
  std::int64_t virtual_ms = 0;
  std::optional<Failure> failure;
};

// Runs the world of `seed` for `steps` steps.
RoundReport run_round(std::uint64_t seed, std::size_t steps);
// Removes steps, in ever smaller groups, while the same invariant is still violated. `runs`: the maximum
// number of worlds to try.
Failure shrink(Failure failure, int runs);

}  // namespace barnabas::simulation
