// Collects the state of a cluster in one document, for somebody who helps from outside.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "services/report.h"

namespace barnabas::services::doctor {

struct BundleSource {
  std::string url;  // empty for routes in this process, which have no state of their own
  report::Get get;
};

struct Bundle {
  std::string json;               // without secrets, and without keys or values of records
  std::vector<std::string> gaps;  // each route that has failed, with the reason
};

// Asks every source about itself, and the first that knows its clusters about those. `findings` is the
// doctor's route with its query. Fails only if no source responds. Blocks.
Result<Bundle, std::string> make_bundle(std::span<const BundleSource> sources, const std::string& findings);

}  // namespace barnabas::services::doctor
