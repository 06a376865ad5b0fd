// Whether topics and groups can be used.
#pragma once

#include <string>
#include <vector>

#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

// Ready: the leaders of all partitions of the topics answer, and so do the coordinators of the groups.
// Creates the topic that stores groups if it is needed; otherwise a client that waits for a coordinator would
// wait forever.
Readiness readiness_of(Requester& requester, const std::vector<std::string>& topics,
                       const std::vector<std::string>& groups);

}  // namespace barnabas::services::cluster
