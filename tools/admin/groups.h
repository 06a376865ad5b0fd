// Reads consumer groups and their offsets, and changes them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/admin/groups.h"
#include "tools/admin/client.h"

namespace barnabas::tools {

using client::CommittedOffset;
using client::CommittedOffsets;
using client::GroupListing;
using client::Membership;

client::Node find_coordinator(AdminClient& admin, const Coordinator& coordinator);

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

struct GroupMember {
  std::string id;
  std::string instance_id;  // empty: not static
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> assigned;
  std::optional<std::vector<TopicPartition>> target;  // nullopt: unknown
  std::optional<std::int32_t> epoch;
  std::optional<bool> upgraded;  // uses the consumer protocol (KIP-848); nullopt: unknown
};

struct GroupDescription {
  std::string id;
  std::string state;
  std::string assignor;
  std::optional<std::int32_t> epoch;
  std::optional<std::int32_t> target_epoch;
  client::Node coordinator;
  std::vector<GroupMember> members;
};

// "a:0,1;b:0"
std::string assignment_text(const std::vector<TopicPartition>& assignment);

// Throws Failure with GROUP_ID_NOT_FOUND if the group does not exist.
GroupDescription describe_consumer_group(AdminClient& admin, const std::string& group);

CommittedOffsets committed_offsets(AdminClient& admin, const std::string& group);
void commit_offsets(AdminClient& admin, const std::string& group, const CommittedOffsets& offsets,
                    const Membership& membership = {});

// Both throw the error of the whole group as Failure; delete_offsets() returns those of the partitions.
void delete_group(AdminClient& admin, const std::string& group);
std::map<TopicPartition, std::int16_t> delete_offsets(AdminClient& admin, const std::string& group,
                                                      const std::vector<TopicPartition>& partitions);

}  // namespace barnabas::tools
