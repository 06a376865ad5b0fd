// A violated invariant.
#pragma once

#include <optional>
#include <string>

namespace barnabas::simulation {

struct Violation {
  std::string invariant;  // its name; see README.md
  std::string what;       // actual and expected values
};

using Verdict = std::optional<Violation>;  // nullopt if every invariant holds

}  // namespace barnabas::simulation
