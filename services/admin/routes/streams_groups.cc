// Streams groups (KIP-1071): /v3/.../streams-groups as the Confluent REST API has them, and their lags.

#include "common/strings/text.h"
#include "services/admin/list.h"
#include "services/admin/routes/visible_groups.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

constexpr std::string_view kStreamsGroups = "streams-groups";

Json streams_group_json(const Call& call, const StreamsGroupInfo& group) {
  Json json =
      call.item("KafkaStreamsGroup", {kStreamsGroups, group.group_id}, "/streams-group=" + group.group_id);
  json["group_id"] = group.group_id;
  json["state"] = upper_snake(group.state);
  json["coordinator"] = call.related({"brokers", std::to_string(group.coordinator)});
  json["group_epoch"] = group.group_epoch;
  json["target_assignment_epoch"] = group.target_assignment_epoch;
  json["topology_epoch"] = group.topology_epoch;
  json["member_count"] = group.members.size();
  json["subtopology_count"] = group.subtopologies.size();
  json["members"] = call.related({kStreamsGroups, group.group_id, "members"});
  json["subtopologies"] = call.related({kStreamsGroups, group.group_id, "subtopologies"});
  return json;
}

Json subtopology_json(const Call& call, const StreamsSubtopology& one) {
  const std::string& group = call.parameter("group_id");
  Json json =
      call.item("KafkaStreamsGroupSubtopology", {kStreamsGroups, group, "subtopologies", one.subtopology_id},
                concat("/streams-group=", group, "/subtopology=", one.subtopology_id));
  json["group_id"] = group;
  json["subtopology_id"] = one.subtopology_id;
  json["source_topics"] = one.source_topics;
  return json;
}

Json member_json(const Call& call, const StreamsMember& member) {
  const std::string& group = call.parameter("group_id");
  const std::string& id = member.member_id;
  Json json = call.item("KafkaStreamsGroupMember", {kStreamsGroups, group, "members", id},
                        concat("/streams-group=", group, "/member=", id));
  json["group_id"] = group;
  json["member_id"] = id;
  json["process_id"] = member.process_id;
  json["client_id"] = member.client_id;
  json["instance_id"] = text_or_null(member.instance_id);
  json["member_epoch"] = member.member_epoch;
  json["topology_epoch"] = member.topology_epoch;
  json["is_classic"] = false;
  json["assignments"] = call.related({kStreamsGroups, group, "members", id, "assignments"});
  json["target_assignment"] = call.related({kStreamsGroups, group, "members", id, "target-assignments"});
  return json;
}

Json streams_lag_json(const Call& call, const GroupOffset& offset) {
  const std::string& group = call.parameter("group_id");
  const TopicPartition& partition = offset.partition;
  Json json = call.item(
      "BarnabasStreamsGroupLag", {kStreamsGroups, group},
      concat("/streams-group=", group, "/lag=", partition.topic, "/partition=", partition.partition));
  json["group_id"] = group;
  json["topic_name"] = partition.topic;
  json["partition_id"] = partition.partition;
  json["current_offset"] = offset.committed_offset;
  json["log_end_offset"] = integer_or_null(offset.log_end_offset);
  json["lag"] = integer_or_null(offset.lag());
  return json;
}

using StreamsTask = std::pair<std::string, std::vector<std::int32_t>>;

// In the following, `is_target` chooses a member's target assignment instead of its current one.
std::string_view assignment_segment(bool is_target) {
  return is_target ? "target-assignments" : "assignments";
}

template <bool is_target>
Json task_json(const Call& call, const StreamsTask& task) {
  const std::string &group = call.parameter("group_id"), &member = call.parameter("member_id");
  const std::string& type = call.parameter("assignments_type");
  const std::string_view segment = assignment_segment(is_target);
  Json json =
      call.item("KafkaStreamsTask",
                {kStreamsGroups, group, "members", member, segment, type, "subtopologies", task.first},
                concat("/streams-group=", group, "/member=", member, "/", segment, "=", type,
                       "/subtopology=", task.first));
  json["subtopology_id"] = task.first;
  json["partition_ids"] = task.second;
  return json;
}

StreamsMember member_in_path(Job& job) {
  return job.find(of_group_in_path(job, cluster::streams_group).members, job.parameter("member_id"),
                  &StreamsMember::member_id, "Member");
}

std::vector<StreamsTask> tasks_in_path(Job& job, bool is_target) {
  const StreamsMember member = member_in_path(job);
  const StreamsAssignment& all = is_target ? member.target : member.assignment;
  const std::string& type = job.parameter("assignments_type");
  for (const auto& [name, tasks] : {std::pair("active", &all.active), std::pair("standby", &all.standby),
                                    std::pair("warmup", &all.warmup)})
    if (type == name) return {tasks->begin(), tasks->end()};
  job.not_found(concat("Tasks of type ", type, " cannot be found."));
  return {};
}

Json list_streams_groups(Job& job) {
  return send_list(job, "KafkaStreamsGroupList", listed_groups(job, cluster::streams_groups),
                   &StreamsGroupInfo::group_id, streams_group_json);
}

Json get_streams_group(Job& job) {
  return streams_group_json(job, of_group_in_path(job, cluster::streams_group));
}

Json list_subtopologies(Job& job) {
  return send_list(job, "KafkaStreamsGroupSubtopologyList",
                   of_group_in_path(job, cluster::streams_group).subtopologies,
                   &StreamsSubtopology::subtopology_id, subtopology_json);
}

Json get_subtopology(Job& job) {
  return subtopology_json(
      job, job.find(of_group_in_path(job, cluster::streams_group).subtopologies,
                    job.parameter("subtopology_id"), &StreamsSubtopology::subtopology_id, "Subtopology"));
}

Json list_members(Job& job) {
  return send_list(job, "KafkaStreamsGroupMemberList", of_group_in_path(job, cluster::streams_group).members,
                   &StreamsMember::member_id, member_json);
}

Json get_member(Job& job) {
  return member_json(job, member_in_path(job));
}

template <bool is_target>
Json get_task_links(Job& job) {
  const std::string group = job.parameter("group_id"), id = member_in_path(job).member_id;
  const std::string_view segment = assignment_segment(is_target);
  Json json =
      job.item(is_target ? "KafkaStreamsGroupMemberTargetAssignments" : "KafkaStreamsGroupMemberAssignments",
               {kStreamsGroups, group, "members", id, segment},
               concat("/streams-group=", group, "/member=", id, "/", segment));
  json["group_id"] = group;
  json["member_id"] = id;
  for (const std::string_view type : {"active", "standby", "warmup"})
    json[concat(type, "_tasks")] = job.related({kStreamsGroups, group, "members", id, segment, type});
  return json;
}

template <bool is_target>
Json list_tasks(Job& job) {
  return send_list(job, "KafkaStreamsTaskList", tasks_in_path(job, is_target), &StreamsTask::first,
                   task_json<is_target>);
}

template <bool is_target>
Json get_task(Job& job) {
  return task_json<is_target>(job, job.find(tasks_in_path(job, is_target), job.parameter("subtopology_id"),
                                            &StreamsTask::first, "Subtopology"));
}

// A group of another type gets 404.
Json list_streams_lags(Job& job) {
  of_group_in_path(job, cluster::streams_group);
  return send_list(job, "BarnabasStreamsGroupLagList", of_group_in_path(job, cluster::group_offsets),
                   &GroupOffset::partition, streams_lag_json);
}

}  // namespace

Rows streams_group_rows() {
  return {
      Row("GET", "/v3/clusters/{cluster_id}/streams-groups", "listStreamsGroups", "All streams groups.",
          kRightForEach, list_streams_groups, "StreamsGroupDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/streams-groups/{group_id}", "getStreamsGroup",
          "One streams group.", kDescribeGroup, get_streams_group, "StreamsGroupData"),
      Row("GET", "/v3/clusters/{cluster_id}/streams-groups/{group_id}/subtopologies",
          "listStreamsGroupSubtopologies", "The subtopologies of the application.", kDescribeGroup,
          list_subtopologies, "StreamsGroupSubtopologyDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/streams-groups/{group_id}/subtopologies/{subtopology_id}",
          "getStreamsGroupSubtopology", "One subtopology of the application.", kDescribeGroup,
          get_subtopology, "StreamsGroupSubtopologyData"),
      Row("GET", "/v3/clusters/{cluster_id}/streams-groups/{group_id}/members", "listStreamsGroupMembers",
          "The members of a streams group.", kDescribeGroup, list_members, "StreamsGroupMemberDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/streams-groups/{group_id}/members/{member_id}",
          "getStreamsGroupMember", "One member of a streams group.", kDescribeGroup, get_member,
          "StreamsGroupMemberData"),
      Row("GET", "/v3/clusters/{cluster_id}/streams-groups/{group_id}/members/{member_id}/assignments",
          "getStreamsGroupMemberAssignments", "Links to the tasks of a member, by type.", kDescribeGroup,
          get_task_links<false>, "StreamsGroupMemberAssignmentData"),
      Row("GET",
          "/v3/clusters/{cluster_id}/streams-groups/{group_id}/members/{member_id}/assignments"
          "/{assignments_type}",
          "listStreamsGroupMemberTasks", "The tasks of a member of one type: active, standby or warmup.",
          kDescribeGroup, list_tasks<false>, "StreamsTaskDataList"),
      Row("GET",
          "/v3/clusters/{cluster_id}/streams-groups/{group_id}/members/{member_id}/assignments"
          "/{assignments_type}/subtopologies/{subtopology_id}",
          "getStreamsGroupMemberTask", "The partitions of one subtopology that a member works on.",
          kDescribeGroup, get_task<false>, "StreamsTaskData"),
      Row("GET", "/v3/clusters/{cluster_id}/streams-groups/{group_id}/members/{member_id}/target-assignments",
          "getStreamsGroupMemberTargetAssignments", "Links to the tasks of a member, by type.",
          kDescribeGroup, get_task_links<true>, "StreamsGroupMemberAssignmentData"),
      Row("GET",
          "/v3/clusters/{cluster_id}/streams-groups/{group_id}/members/{member_id}/target-assignments"
          "/{assignments_type}",
          "listStreamsGroupMemberTargetTasks",
          "The tasks of a member of one type: active, standby or warmup.", kDescribeGroup, list_tasks<true>,
          "StreamsTaskDataList"),
      Row("GET",
          "/v3/clusters/{cluster_id}/streams-groups/{group_id}/members/{member_id}/target-assignments"
          "/{assignments_type}/subtopologies/{subtopology_id}",
          "getStreamsGroupMemberTargetTask", "The partitions of one subtopology that a member works on.",
          kDescribeGroup, get_task<true>, "StreamsTaskData"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/streams-groups/{group_id}/lags", "listStreamsGroupLags",
          "Committed offsets and lags of a streams group.", kDescribeGroup, list_streams_lags,
          "StreamsGroupLagDataList"),
  };
}

}  // namespace barnabas::services
