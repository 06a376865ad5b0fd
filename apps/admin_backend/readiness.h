// Checks for /readyz whether clients can be served.
#pragma once

#include <string>
#include <vector>

#include "admin/backend.h"
#include "broker/broker_parts.h"

namespace barnabas::apps {

// If `groups` is not empty, creates __consumer_offsets if it is missing, as the first FindCoordinator would.
// Otherwise a client that waits for a coordinator would wait forever. `trouble`: see Broker::trouble.
void check_readiness(std::string trouble, const broker::GroupParts& parts,
                     const std::vector<std::string>& topics, std::vector<std::string> groups,
                     admin::Answer<admin::Readiness> answer);

}  // namespace barnabas::apps
