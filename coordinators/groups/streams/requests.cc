// Validation of StreamsGroupHeartbeat requests before any group is looked up.
#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "common/strings/text.h"
#include "coordinators/groups/heartbeats/refusals.h"
#include "coordinators/groups/streams/protocol.h"

namespace barnabas::groups::streams {
namespace {

std::optional<MemberReply> refuse_unsupported(const HeartbeatCommand& command) {
  if (!command.topology) return std::nullopt;
  for (const Subtopology& subtopology : command.topology->subtopologies) {
    if (subtopology.source_topic_regex.empty()) continue;
    return invalid("Regular expressions for source topics are not supported yet.");
  }
  return std::nullopt;
}

std::optional<MemberReply> refuse_topology(const TopologyValue& topology) {
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (const auto& topic : subtopology.state_changelog_topics) {
      if (topic.partitions == 0) continue;
      return MemberReply(
          ErrorCode::kStreamsInvalidTopology,
          concat("Changelog topic ", topic.name, " must have an undefined partition count, but it is set to ",
                 topic.partitions, "."));
    }
  }
  if (auto fault = Topology::fault_in(topology)) {
    return MemberReply(ErrorCode::kStreamsInvalidTopology, std::move(*fault));
  }
  return std::nullopt;
}

std::optional<MemberReply> refuse_offsets(const std::optional<std::vector<TaskOffset>>& offsets) {
  if (!offsets) return std::nullopt;
  if (offsets->size() > kMaxTaskOffsets) {
    return invalid(concat("Task offsets contain more than ", kMaxTaskOffsets, " entries."));
  }
  std::set<std::pair<std::string_view, std::int32_t>> seen;
  for (const TaskOffset& task : *offsets) {
    if (seen.emplace(task.subtopology, task.number).second) continue;
    return invalid(concat("Task offsets contain a duplicate entry for subtopology ", task.subtopology,
                          " and partition ", task.number, "."));
  }
  return std::nullopt;
}

std::optional<MemberReply> refuse_join(const HeartbeatCommand& command) {
  const auto has_some = [](const std::optional<TaskSet>& tasks) { return !tasks || !tasks->empty(); };
  if (command.rebalance_timeout_ms == -1) {
    return invalid("RebalanceTimeoutMs must be provided in first request.");
  }
  if (has_some(command.active)) return invalid("ActiveTasks must be empty when (re-)joining.");
  if (has_some(command.standby)) return invalid("StandbyTasks must be empty when (re-)joining.");
  if (has_some(command.warmup)) return invalid("WarmupTasks must be empty when (re-)joining.");
  if (!command.topology) return invalid("Topology must be non-null when (re-)joining.");
  return refuse_topology(*command.topology);
}

}  // namespace

std::optional<MemberReply> refuse(const HeartbeatCommand& command) {
  if (auto refused = refuse_unsupported(command)) return refused;
  const std::int32_t epoch = command.member_epoch;
  if (auto refused = refuse_blank(command)) return refused;
  if (command.instance_id && is_blank(*command.instance_id)) return invalid("InstanceId can't be empty.");
  if (epoch == kJoinEpoch) {
    if (auto refused = refuse_join(command)) return refused;
  } else if (epoch == kStaticLeaveEpoch && !command.instance_id) {
    return invalid("InstanceId can't be null.");
  } else if (epoch < kStaticLeaveEpoch) {
    return invalid(concat("MemberEpoch is ", epoch, ", but must be greater than or equal to -2."));
  }
  const bool says_some = command.active || command.standby || command.warmup;
  if (says_some && !(command.active && command.standby && command.warmup)) {
    return invalid("If one task-type is non-null, all must be non-null.");
  }
  if (epoch != kJoinEpoch && command.topology) {
    return invalid("Topology can only be provided when (re-)joining.");
  }
  if (std::max(command.group_id.size(), command.member_id.size()) > kMaxKeyTextBytes) {
    return invalid("GroupId or MemberId is too long.");
  }
  if (command.leaves()) return std::nullopt;
  if (auto refused = refuse_offsets(command.task_offsets)) return refused;
  return refuse_offsets(command.task_end_offsets);
}

}  // namespace barnabas::groups::streams
