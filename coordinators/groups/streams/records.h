// The records of __consumer_offsets that describe streams groups (key types 17 and 19 to 23), byte for byte
// Kafka 4.4's. Kafka 4.3 reads them, too.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "coordinators/groups/heartbeats/records.h"
#include "coordinators/groups/streams/tasks.h"
#include "protocol/messages/streams_group_current_member_assignment_key.h"
#include "protocol/messages/streams_group_current_member_assignment_value.h"
#include "protocol/messages/streams_group_member_metadata_key.h"
#include "protocol/messages/streams_group_member_metadata_value.h"
#include "protocol/messages/streams_group_metadata_key.h"
#include "protocol/messages/streams_group_metadata_value.h"
#include "protocol/messages/streams_group_target_assignment_member_key.h"
#include "protocol/messages/streams_group_target_assignment_member_value.h"
#include "protocol/messages/streams_group_target_assignment_metadata_key.h"
#include "protocol/messages/streams_group_target_assignment_metadata_value.h"
#include "protocol/messages/streams_group_topology_key.h"
#include "protocol/messages/streams_group_topology_value.h"

namespace barnabas::groups::streams {

using EpochRecord = KeyedRecord<protocol::StreamsGroupMetadataKey, protocol::StreamsGroupMetadataValue>;
using MemberRecord =
    KeyedRecord<protocol::StreamsGroupMemberMetadataKey, protocol::StreamsGroupMemberMetadataValue>;
using TargetEpochRecord = KeyedRecord<protocol::StreamsGroupTargetAssignmentMetadataKey,
                                      protocol::StreamsGroupTargetAssignmentMetadataValue>;
using TargetRecord = KeyedRecord<protocol::StreamsGroupTargetAssignmentMemberKey,
                                 protocol::StreamsGroupTargetAssignmentMemberValue>;
using CurrentRecord = KeyedRecord<protocol::StreamsGroupCurrentMemberAssignmentKey,
                                  protocol::StreamsGroupCurrentMemberAssignmentValue>;
using TopologyRecord = KeyedRecord<protocol::StreamsGroupTopologyKey, protocol::StreamsGroupTopologyValue>;

using Record =
    std::variant<EpochRecord, MemberRecord, TargetEpochRecord, TargetRecord, CurrentRecord, TopologyRecord>;
using Records = std::vector<Record>;
using Format = RecordFormat<Record>;

struct Member;

// Settings that the assignment depends on, by name ("num.standby.replicas").
using AssignmentConfigs = std::map<std::string, std::string>;

// --- Records that the rules write ---
Record epoch_record(const std::string& group_id, std::int32_t epoch, std::uint64_t metadata_hash,
                    std::int32_t validated_topology_epoch, const AssignmentConfigs& configs);
Record member_record(const std::string& group_id, const Member& member);
Record target_record(const std::string& group_id, const std::string& member_id, const Tasks& tasks);
Record current_record(const std::string& group_id, const Member& member);
Record topology_record(const std::string& group_id, protocol::StreamsGroupTopologyValue value);

}  // namespace barnabas::groups::streams
