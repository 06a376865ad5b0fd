// Streams groups (KIP-1071).
#pragma once

#include <string>
#include <vector>

#include "services/admin/cluster/requester.h"

namespace barnabas::admin::cluster {

Outcome<std::vector<StreamsGroupInfo>> streams_groups(Requester& requester);  // sorted by id
Outcome<StreamsGroupInfo> streams_group(Requester& requester, const std::string& group_id);

}  // namespace barnabas::admin::cluster
