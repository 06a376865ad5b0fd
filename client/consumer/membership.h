// The requests of a member of a group with the classic protocol.
#pragma once

#include <chrono>
#include <set>
#include <span>
#include <string>

#include "client/admin/group_offsets.h"
#include "client/consumer/assignors.h"
#include "protocol/messages/join_group_response.h"

namespace barnabas::client {

// Names in comments are those of Kafka's consumer.
struct JoinOptions {
  std::chrono::milliseconds session_timeout;       // session.timeout.ms
  std::chrono::milliseconds rebalance_timeout;     // max.poll.interval.ms
  std::span<const Assignor> offered = kAssignors;  // partition.assignment.strategy
};

// The member gives up all partitions before it joins, as Kafka's consumer does by default; a cooperative
// group accepts such members. The error code is for the caller, since MEMBER_ID_REQUIRED comes with an id.
AdminCall<protocol::JoinGroupResponse> join_group(const Coordinator& group, const Membership& membership,
                                                  const std::set<std::string>& topics,
                                                  const JoinOptions& options);
// Empty unless the member is the leader.
std::set<std::string> topics_of_members(const protocol::JoinGroupResponse& joined);
// Has the member's partitions. A leader assigns `topics`, those of all members, as the group has chosen.
AdminCall<std::vector<TopicPartition>> sync_group(const Coordinator& group, const Membership& membership,
                                                  const protocol::JoinGroupResponse& joined,
                                                  const PartitionCounts& topics);
AdminCall<void> send_heartbeat(const Coordinator& group, const Membership& membership);

}  // namespace barnabas::client
