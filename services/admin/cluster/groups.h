// Consumer groups of the classic protocol and of KIP-848.
#pragma once

#include <string>
#include <vector>

#include "services/admin/cluster/requester.h"

namespace barnabas::admin::cluster {

Outcome<std::vector<GroupInfo>> groups(Requester& requester);  // sorted by id
Outcome<GroupInfo> group(Requester& requester, const std::string& group_id);
// Sorted by partition, without the ends of the logs.
Outcome<std::vector<GroupOffset>> committed(Requester& requester, const std::string& group_id);
// The same with them.
Outcome<std::vector<GroupOffset>> group_offsets(Requester& requester, const std::string& group_id);
// Deletes a group of any type that has no members.
Outcome<Done> delete_group(Requester& requester, const std::string& group_id);
// Succeeds if the group's coordinator has loaded its partition; the group need not exist. See
// find_coordinator.
Outcome<Done> check_coordinator(Requester& requester, const std::string& group_id);

}  // namespace barnabas::admin::cluster
