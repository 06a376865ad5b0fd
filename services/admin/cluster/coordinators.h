// Which brokers coordinate which groups.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

using GroupIds = std::vector<std::string>;

// Group ids by type ("classic", "consumer", "share", "streams") and then by coordinator.
using GroupsByType = std::map<std::string, std::map<std::int32_t, GroupIds>, std::less<>>;
Outcome<GroupsByType> list_groups(Requester& requester);

// Creates the topic that stores groups, if that is missing.
Outcome<std::int32_t> find_coordinator(Requester& requester, const std::string& group_id);
// Returns kNotFound instead.
Outcome<std::int32_t> coordinator_of(Requester& requester, const std::string& group_id);

// Whether a list omits a group with this error: it was deleted meanwhile, or may not be described. Other
// errors fail the list.
bool is_left_out(const ClusterError& error);

std::unexpected<ClusterError> no_such_group(std::string_view group_id);

}  // namespace barnabas::services::cluster
