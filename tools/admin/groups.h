// Reads consumer groups and their offsets, and changes them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/admin/group_offsets.h"
#include "client/admin/groups.h"
#include "tools/admin/client.h"

namespace barnabas::tools {

using client::CommittedOffset;
using client::CommittedOffsets;
using client::GroupListing;
using GroupMember = client::MemberDescription;
using client::Membership;

// All groups in these states and of these types, sorted by id; all without filters.
std::vector<GroupListing> list_groups(AdminClient& admin, const std::vector<std::string>& states,
                                      const std::vector<std::string>& types);
// The ids of the groups of a type, sorted. Throws Failure::wrapped().
std::vector<std::string> list_group_ids(AdminClient& admin, std::string_view type);
// The groups of consumers, and those that only have offsets.
std::vector<GroupListing> list_consumer_groups(AdminClient& admin,
                                               const std::vector<std::string>& states = {},
                                               const std::vector<std::string>& types = {});

// The names in "a,b", which may be in any case, as in `known`. Throws Failure for others; its text calls them
// `what`.
std::vector<std::string> parse_filter(std::string_view text, Names known, std::string_view what);

struct GroupDescription : client::Group {
  client::Node coordinator_node;
};

// "a:0,1;b:0"
std::string assignment_text(const std::vector<TopicPartition>& assignment);

// Throws Failure with GROUP_ID_NOT_FOUND if the group does not exist.
GroupDescription describe_consumer_group(AdminClient& admin, const std::string& group);

}  // namespace barnabas::tools
