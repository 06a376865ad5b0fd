// The space in the log directories of all brokers.
#pragma once

#include <map>

#include "services/admin/cluster/sampling/history.h"

namespace barnabas::services::cluster {

// Leaves out brokers that do not respond within three seconds, and those before Kafka 3.3, which do not know
// their free space.
Outcome<std::map<DiskName, DiskUse>> disk_uses(Requester& requester);

}  // namespace barnabas::services::cluster
