#include "services/admin/cluster/streams_groups.h"

#include <algorithm>
#include <utility>

#include "protocol/messages/streams_group_describe_request.h"
#include "protocol/messages/streams_group_describe_response.h"
#include "services/admin/cluster/coordinators.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::StreamsGroupDescribeResponse;

Pending<StreamsGroupDescribeResponse> ask_streams(Requester& requester, std::int32_t coordinator,
                                                  GroupIds ids) {
  protocol::StreamsGroupDescribeRequest request;
  request.group_ids = std::move(ids);
  return requester.to_node<StreamsGroupDescribeResponse>(coordinator, std::move(request));
}

StreamsTasks tasks_of(std::vector<StreamsGroupDescribeResponse::TaskIds>&& tasks) {
  StreamsTasks out;
  for (auto& task : tasks) {
    std::ranges::sort(task.partitions);
    out.emplace(std::move(task.subtopology_id), std::move(task.partitions));
  }
  return out;
}

StreamsAssignment assignment_of(StreamsGroupDescribeResponse::Assignment&& assignment) {
  return {tasks_of(std::move(assignment.active_tasks)), tasks_of(std::move(assignment.standby_tasks)),
          tasks_of(std::move(assignment.warmup_tasks))};
}

StreamsGroupInfo info_of(StreamsGroupDescribeResponse::DescribedGroup&& group, std::int32_t coordinator) {
  StreamsGroupInfo info;
  info.group_id = std::move(group.group_id);
  info.state = std::move(group.group_state);
  info.coordinator = coordinator;
  info.group_epoch = group.group_epoch;
  info.target_assignment_epoch = group.assignment_epoch;
  if (group.topology) {
    info.topology_epoch = group.topology->epoch;
    if (group.topology->subtopologies) {
      for (auto& one : *group.topology->subtopologies)
        info.subtopologies.push_back({std::move(one.subtopology_id), std::move(one.source_topics)});
    }
  }
  for (auto& member : group.members) {
    StreamsMember& shown = info.members.emplace_back();
    shown.member_id = std::move(member.member_id);
    shown.instance_id = std::move(member.instance_id);
    shown.client_id = std::move(member.client_id);
    shown.client_host = std::move(member.client_host);
    shown.process_id = std::move(member.process_id);
    shown.member_epoch = member.member_epoch;
    shown.topology_epoch = member.topology_epoch;
    shown.assignment = assignment_of(std::move(member.assignment));
    shown.target = assignment_of(std::move(member.target_assignment));
  }
  return info;
}

}  // namespace

Outcome<std::vector<StreamsGroupInfo>> streams_groups(Requester& requester) {
  auto listed = list_groups(requester);
  if (!listed) return unexpected(std::move(listed.error()));
  std::vector<std::pair<std::int32_t, Pending<StreamsGroupDescribeResponse>>> asked;
  for (auto& [broker, ids] : (*listed)["streams"])
    asked.emplace_back(broker, ask_streams(requester, broker, std::move(ids)));
  std::vector<StreamsGroupInfo> infos;
  for (auto& [broker, pending] : asked) {
    auto response = pending.get();
    if (!response) return unexpected(std::move(response.error()));
    for (auto& group : response->groups) {
      if (group.error_code == 0)
        infos.push_back(info_of(std::move(group), broker));
      else if (!is_left_out(group.error_code))
        return refuse(group.error_code, group.error_message);
    }
  }
  std::ranges::sort(infos, {}, &StreamsGroupInfo::group_id);
  return infos;
}

Outcome<StreamsGroupInfo> streams_group(Requester& requester, const std::string& group_id) {
  const auto coordinator = coordinator_of(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  auto response = ask_streams(requester, *coordinator, {group_id}).get();
  if (!response) return unexpected(std::move(response.error()));
  if (response->groups.empty()) return no_such_group(group_id);
  auto& group = response->groups.front();
  if (group.error_code != 0) return refuse(group.error_code, group.error_message);
  return info_of(std::move(group), *coordinator);
}

}  // namespace barnabas::admin::cluster
