// Groups of all types. A function for one group fails with kNotFound unless the group has the function's
// type.
#pragma once

#include <string>
#include <vector>

#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

// Of the classic protocol and of KIP-848. All lists of groups are sorted by id.
Outcome<std::vector<Group>> groups(Requester& requester);
Outcome<Group> group(Requester& requester, const std::string& group_id);
// Sorted by partition, without the ends of the logs.
Outcome<std::vector<GroupOffset>> committed(Requester& requester, const std::string& group_id);
// The same with them.
Outcome<std::vector<GroupOffset>> group_offsets(Requester& requester, const std::string& group_id);
Outcome<std::vector<ShareGroup>> share_groups(Requester& requester);
Outcome<ShareGroup> share_group(Requester& requester, const std::string& group_id);
Outcome<std::vector<StreamsGroupInfo>> streams_groups(Requester& requester);
Outcome<StreamsGroupInfo> streams_group(Requester& requester, const std::string& group_id);

// Deletes a group of any type that has no members.
Outcome<void> delete_group(Requester& requester, const std::string& group_id);
// Succeeds if the group's coordinator has loaded its partition; the group need not exist. See
// find_coordinator.
Outcome<void> check_coordinator(Requester& requester, const std::string& group_id);

}  // namespace barnabas::services::cluster
