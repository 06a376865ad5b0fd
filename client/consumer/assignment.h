// Subscriptions and assignments in the requests of the classic group protocol.
#pragma once

#include <set>
#include <span>
#include <string>

#include "client/consumer/assignors.h"
#include "protocol/messages/join_group_request.h"
#include "protocol/messages/join_group_response.h"
#include "protocol/messages/sync_group_request.h"

namespace barnabas::client {

// These two requests lack the group, the member and the times. The member gives up all partitions before it
// joins, as Kafka's consumer does by default; a cooperative group accepts such members.
protocol::JoinGroupRequest join_request(const std::set<std::string>& topics,
                                        std::span<const Assignor> offered = kAssignors);
// Uses the assignor that the group has chosen. `topics` has the topics of all members.
protocol::SyncGroupRequest sync_request(const protocol::JoinGroupResponse& joined,
                                        const PartitionCounts& topics);
// Empty unless the member is the leader.
std::set<std::string> topics_of_members(const protocol::JoinGroupResponse& joined);

}  // namespace barnabas::client
