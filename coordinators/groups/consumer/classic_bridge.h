// Conversion between the classic and the consumer protocol (KIP-848, "online migration"): the data that
// classic members embed in their requests, and whole groups.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "coordinators/groups/classic_group.h"
#include "coordinators/groups/consumer/cluster_view.h"
#include "coordinators/groups/consumer/commands.h"
#include "coordinators/groups/consumer/group.h"
#include "coordinators/groups/consumer/target_assignment.h"

namespace barnabas::groups::consumer {

// Translates a classic member's join into a heartbeat of the consumer protocol. nullopt if the metadata of
// its first protocol is not a subscription.
std::optional<HeartbeatCommand> heartbeat_of(const JoinCommand& command, const ClusterView& cluster);
// Encodes the assignment of a classic member, in the version of its subscription.
Buffer embedded_assignment(const TopicPartitions& partitions, ByteView subscription,
                           const ClusterView& cluster);
TopicPartitions without_epochs(const Assigned& assigned);

// Converts a classic group to a consumer group. The error is the reason for the client: data that the members
// embedded is malformed, or it contains the user data of a custom assignor, which the conversion would lose.
Result<Group, std::string_view> upgraded(const ClassicGroup& classic, const ClusterView& cluster,
                                         TopicHashes& hashes);
// Converts a consumer group, without its `leaving` members, to a classic group. All other members must use
// the classic protocol.
GroupMetadataRecord downgraded(const Group& group, const std::vector<const Member*>& leaving,
                               const ClusterView& cluster, std::int64_t now_ms);

}  // namespace barnabas::groups::consumer
