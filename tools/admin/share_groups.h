// Reads share groups and their offsets, and changes them (KIP-932).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/topic_partition.h"
#include "tools/admin/client.h"
#include "tools/admin/groups.h"

namespace barnabas::tools {

// Throws Failure with GROUP_ID_NOT_FOUND if the group does not exist.
GroupDescription describe_share_group(AdminClient& admin, const std::string& group);

// The partitions of the group, without those that have an error.
std::vector<client::ShareOffset> share_offsets(AdminClient& admin, const std::string& group);
void alter_share_offsets(AdminClient& admin, const std::string& group,
                         const std::map<TopicPartition, std::int64_t>& offsets);
// Returns the errors of the topics; throws that of the whole group.
std::map<std::string, std::optional<Failure>> delete_share_offsets(AdminClient& admin,
                                                                   const std::string& group,
                                                                   const std::vector<std::string>& topics);

}  // namespace barnabas::tools
