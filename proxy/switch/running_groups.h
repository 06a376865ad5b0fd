// Finds the groups whose members must commit before a switch, and join again after it. Both functions block.
#pragma once

#include <map>
#include <string>

#include "common/result.h"
#include "proxy/settings.h"

namespace barnabas::proxy {

using MemberCounts = std::map<std::string, std::size_t>;  // by group; never 0

// Of the consumer and streams groups in the upstream.
Result<MemberCounts, std::string> running_groups(const ClusterSettings& cluster);
// Waits up to 15 s until the upstream has as many members. Returns the groups that lack some.
MemberCounts await_members(const ClusterSettings& cluster, MemberCounts wanted);

}  // namespace barnabas::proxy
