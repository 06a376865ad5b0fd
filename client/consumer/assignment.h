// Subscriptions and assignments of the classic group protocol, with Kafka's range assignor.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/topic_partition.h"
#include "protocol/messages/join_group_request.h"
#include "protocol/messages/join_group_response.h"
#include "protocol/messages/sync_group_request.h"

namespace barnabas::client {

using Subscriptions = std::map<std::string, std::set<std::string>>;  // topics by member
using PartitionCounts = std::map<std::string, std::int32_t>;         // by topic

// The partitions of each member. Each topic is divided into consecutive parts, the first of which have one
// more partition if it does not divide evenly.
std::map<std::string, std::vector<TopicPartition>> assign_by_range(const Subscriptions& members,
                                                                   const PartitionCounts& topics);

// These two requests lack the group, the member and the times.
protocol::JoinGroupRequest join_request(const std::set<std::string>& topics);
protocol::SyncGroupRequest sync_request(const Subscriptions& members, const PartitionCounts& topics);
// Empty unless the member is the leader.
Subscriptions subscriptions_in(const protocol::JoinGroupResponse& joined);

}  // namespace barnabas::client
