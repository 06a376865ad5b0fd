// Commands and replies of the streams group rules. Like those in coordinators/groups/commands.h, they do not
// depend on requests and responses.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordinators/groups/heartbeats/commands.h"
#include "coordinators/groups/streams/internal_topics.h"
#include "coordinators/groups/streams/member.h"
#include "coordinators/groups/streams/tasks.h"
#include "coordinators/groups/streams/topology.h"
#include "coordinators/groups/streams/topology_description.h"
#include "protocol/error_code.h"

namespace barnabas::groups::streams {

using protocol::ErrorCode;

struct TaskOffset {
  std::string subtopology;
  std::int32_t number = 0;
  std::int64_t offset = 0;
};
inline constexpr std::size_t kMaxTaskOffsets = 100'000;  // in one list of a heartbeat

struct HeartbeatCommand : MemberHeartbeat {
  HeartbeatCommand() = default;

  std::int32_t endpoint_epoch = 0;  // of the endpoints that the member knows
  // The member may omit fields that have not changed since its last heartbeat.
  std::optional<std::string> instance_id;
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<TopologyValue> topology;
  // The tasks that the member owns; nullopt if unchanged.
  std::optional<TaskSet> active;
  std::optional<TaskSet> standby;
  std::optional<TaskSet> warmup;
  std::optional<std::string> process_id;
  std::optional<Endpoint> endpoint;
  std::optional<std::map<std::string, std::string>> client_tags;
  std::optional<std::vector<TaskOffset>> task_offsets;
  std::optional<std::vector<TaskOffset>> task_end_offsets;
  bool shuts_application_down = false;
  bool is_of_version_1 = false;  // the member knows kMissingClientTags and descriptions of topologies
};

struct EndpointTopic {
  std::string name;
  std::vector<std::int32_t> partitions;
};

// The partitions for which the process behind an endpoint answers interactive queries.
struct EndpointPartitions {
  Endpoint endpoint;
  std::vector<EndpointTopic> active;
  std::vector<EndpointTopic> standby;
};

struct HeartbeatReply : MemberReply {
  HeartbeatReply() = default;
  HeartbeatReply(MemberReply refusal) : MemberReply(std::move(refusal)) {}
  HeartbeatReply(ErrorCode code, std::string message) : MemberReply(code, std::move(message)) {}

  std::string member_id;
  std::vector<Status> statuses;
  std::optional<Tasks> assignment;  // nullopt: unchanged
  std::int32_t endpoint_epoch = 0;
  std::optional<std::vector<EndpointPartitions>> endpoints;  // nullopt: the member has them
  std::vector<InternalTopic> missing_topics;                 // for the broker to create
  std::int32_t task_offset_interval_ms = 0;
  std::int64_t acceptable_recovery_lag = -1;
  bool asks_for_description = false;
};

struct DescribedMember {
  Member member;
  Tasks target;
  MemberOffsets reported;
};

struct DescribedSubtopology {
  std::string id;
  std::vector<std::string> source_topics;
  std::vector<std::string> repartition_sink_topics;
  std::vector<InternalTopic> changelogs;
  std::vector<InternalTopic> repartition_sources;
};

struct Description : DescribedGroup {
  std::optional<std::int32_t> topology_epoch = {};
  std::vector<DescribedSubtopology> subtopologies = {};
  std::vector<DescribedMember> members = {};
  EncodedDescription topology_description = {};  // null if there is none
};

}  // namespace barnabas::groups::streams
