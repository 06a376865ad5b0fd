// Share groups (KIP-932): /v3/.../share-groups as the Confluent REST API has them, and their offsets.

#include "common/strings/text.h"
#include "services/admin/list.h"
#include "services/admin/routes/visible_groups.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

constexpr std::string_view kShareGroups = "share-groups";

Json share_partition_json(const Call& call, const std::string& group, const TopicPartition& partition) {
  const std::string number = std::to_string(partition.partition);
  Json json = call.item("KafkaShareGroupTopicPartition", {kShareGroups, group},
                        concat("/share-group=", group, "/topic=", partition.topic, "/partition=", number));
  json["topic_name"] = partition.topic;
  json["partition_id"] = partition.partition;
  json["partition"] = call.related({"topics", partition.topic, "partitions", number});
  return json;
}

Json share_group_json(const Call& call, const ShareGroup& group) {
  Json json = call.item("KafkaShareGroup", {kShareGroups, group.group_id}, "/share-group=" + group.group_id);
  Json partitions = Json::array();
  for (const ShareOffset& offset : group.offsets)
    partitions.push_back(share_partition_json(call, group.group_id, offset.partition));
  json["share_group_id"] = group.group_id;
  json["state"] = upper_snake(group.state);
  json["coordinator"] = call.related({"brokers", std::to_string(group.coordinator)});
  json["consumers"] = call.related({kShareGroups, group.group_id, "consumers"});
  json["consumer_count"] = group.members.size();
  json["partition_count"] = group.offsets.size();
  json["assigned_topic_partitions"] = std::move(partitions);
  return json;
}

Json share_consumer_json(const Call& call, const GroupMember& member) {
  const std::string& group = call.parameter("group_id");
  Json json = call.item("KafkaShareGroupConsumer", {kShareGroups, group, "consumers", member.member_id},
                        concat("/share-group=", group, "/consumer=", member.member_id));
  json["group_id"] = group;
  json["consumer_id"] = member.member_id;
  json["client_id"] = member.client_id;
  json["assignments"] = call.related({kShareGroups, group, "consumers", member.member_id, "assignments"});
  return json;
}

Json share_assignment_json(const Call& call, const TopicPartition& partition) {
  const std::string& group = call.parameter("group_id");
  const std::string& member = call.parameter("consumer_id");
  const std::string number = std::to_string(partition.partition);
  Json json = call.item("KafkaShareGroupConsumerAssignment",
                        {kShareGroups, group, "consumers", member, "assignments"},
                        concat("/share-group=", group, "/consumer=", member, "/assignment=", partition.topic,
                               "/partition=", number));
  json["group_id"] = group;
  json["consumer_id"] = member;
  json["topic_name"] = partition.topic;
  json["partition_id"] = partition.partition;
  json["partition"] = call.related({"topics", partition.topic, "partitions", number});
  return json;
}

Json offset_json(const Call& call, const ShareOffset& offset) {
  const std::string& group = call.parameter("group_id");
  Json json = share_partition_json(call, group, offset.partition);
  json["kind"] = "BarnabasShareGroupOffset";
  json["group_id"] = group;
  json["start_offset"] = integer_or_null(offset.start_offset);
  json["lag"] = integer_or_null(offset.lag);
  return json;
}

GroupMember share_consumer_in_path(Job& job) {
  return job.find(of_group_in_path(job, cluster::share_group).members, job.parameter("consumer_id"),
                  &GroupMember::member_id, "Consumer");
}

Json list_share_groups(Job& job) {
  return send_list(job, "KafkaShareGroupList", listed_groups(job, cluster::share_groups),
                   &ShareGroup::group_id, share_group_json);
}

Json get_share_group(Job& job) {
  return share_group_json(job, of_group_in_path(job, cluster::share_group));
}

// A group of another type gets 404.
Json delete_share_group(Job& job) {
  job.require(kDescribeGroup, job.parameter("group_id"));
  job.call(cluster::delete_group, of_group_in_path(job, cluster::share_group).group_id);
  return {};
}

Json list_share_consumers(Job& job) {
  return send_list(job, "KafkaShareGroupConsumerList", of_group_in_path(job, cluster::share_group).members,
                   &GroupMember::member_id, share_consumer_json);
}

Json get_share_consumer(Job& job) {
  return share_consumer_json(job, share_consumer_in_path(job));
}

Json list_share_assignments(Job& job) {
  return send_list(job, "KafkaShareGroupConsumerAssignmentList", share_consumer_in_path(job).assignment,
                   std::identity(), share_assignment_json);
}

Json list_share_offsets(Job& job) {
  return send_list(job, "BarnabasShareGroupOffsetList", of_group_in_path(job, cluster::share_group).offsets,
                   &ShareOffset::partition, offset_json);
}

}  // namespace

Rows share_group_rows() {
  return {
      Row("GET", "/v3/clusters/{cluster_id}/share-groups", "listShareGroups", "All share groups.",
          kRightForEach, list_share_groups, "ShareGroupDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/share-groups/{group_id}", "getShareGroup", "One share group.",
          kDescribeGroup, get_share_group, "ShareGroupData"),
      Row("DELETE", "/v3/clusters/{cluster_id}/share-groups/{group_id}", "deleteShareGroup",
          "Deletes a share group without members.", Right{Operation::kDelete, ResourceType::kGroup},
          delete_share_group, ""),
      Row("GET", "/v3/clusters/{cluster_id}/share-groups/{group_id}/consumers", "listShareGroupConsumers",
          "The members of a share group.", kDescribeGroup, list_share_consumers,
          "ShareGroupConsumerDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/share-groups/{group_id}/consumers/{consumer_id}",
          "getShareGroupConsumer", "One member of a share group.", kDescribeGroup, get_share_consumer,
          "ShareGroupConsumerData"),
      Row("GET", "/v3/clusters/{cluster_id}/share-groups/{group_id}/consumers/{consumer_id}/assignments",
          "listShareGroupConsumerAssignments", "The partitions of a member of a share group.", kDescribeGroup,
          list_share_assignments, "ShareGroupConsumerAssignmentDataList"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/share-groups/{group_id}/offsets",
          "listShareGroupOffsets", "The start offsets and lags of a share group.", kDescribeGroup,
          list_share_offsets, "ShareGroupOffsetDataList"),
  };
}

}  // namespace barnabas::services
