#include <map>

#include "common/strings/text.h"
#include "services/admin/list.h"
#include "services/admin/routes/visible_groups.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

constexpr std::string_view kGroups = "consumer-groups";

Json group_json(const Call& call, const Group& group) {
  Json json = call.item("KafkaConsumerGroup", {kGroups, group.group_id}, "/consumer-group=" + group.group_id);
  json["consumer_group_id"] = group.group_id;
  json["is_simple"] = group.protocol_type.empty();
  json["partition_assignor"] = group.assignor;
  json["state"] = upper_snake(group.state);
  json["type"] = upper_snake(group.type);
  json["is_mixed_consumer_group"] = false;
  json["coordinator"] = call.related({"brokers", std::to_string(group.coordinator)});
  json["consumers"] = call.related({kGroups, group.group_id, "consumers"});
  json["lag_summary"] = call.related({kGroups, group.group_id, "lag-summary"});
  return json;
}

Json consumer_json(const Call& call, const GroupMember& member) {
  const std::string& group = call.parameter("consumer_group_id");
  Json json = call.item("KafkaConsumer", {kGroups, group, "consumers", member.member_id},
                        concat("/consumer-group=", group, "/consumer=", member.member_id));
  json["consumer_group_id"] = group;
  json["consumer_id"] = member.member_id;
  json["instance_id"] = text_or_null(member.instance_id);
  json["client_id"] = member.client_id;
  json["assignments"] = call.related({kGroups, group, "consumers", member.member_id, "assignments"});
  return json;
}

Json assignment_json(const Call& call, const TopicPartition& partition) {
  const std::string& group = call.parameter("consumer_group_id");
  const std::string& member = call.parameter("consumer_id");
  const std::string number = std::to_string(partition.partition);
  Json json =
      call.item("KafkaConsumerAssignment",
                {kGroups, group, "consumers", member, "assignments", partition.topic, "partitions", number},
                concat("/consumer-group=", group, "/consumer=", member, "/assignment=", partition.topic,
                       "/partition=", number));
  json["consumer_group_id"] = group;
  json["consumer_id"] = member;
  json["topic_name"] = partition.topic;
  json["partition_id"] = partition.partition;
  json["partition"] = call.related({"topics", partition.topic, "partitions", number});
  json["lag"] = call.related({kGroups, group, "lags", partition.topic, "partitions", number});
  return json;
}

// A committed offset and the member that reads the partition.
struct Lag {
  GroupOffset offset;
  GroupMember member;  // without an id if no member reads it
};

Json lag_json(const Call& call, const Lag& lag) {
  const std::string& group = call.parameter("consumer_group_id");
  const TopicPartition& partition = lag.offset.partition;
  const std::string number = std::to_string(partition.partition);
  Json json = call.item("KafkaConsumerLag", {kGroups, group, "lags", partition.topic, "partitions", number},
                        concat("/consumer-group=", group, "/lag=", partition.topic, "/partition=", number));
  json["consumer_group_id"] = group;
  json["topic_name"] = partition.topic;
  json["partition_id"] = partition.partition;
  json["consumer_id"] = lag.member.member_id;
  json["instance_id"] = text_or_null(lag.member.instance_id);
  json["client_id"] = lag.member.client_id;
  json["current_offset"] = lag.offset.committed_offset;
  json["log_end_offset"] = integer_or_null(lag.offset.log_end_offset);
  json["lag"] = integer_or_null(lag.offset.lag());
  return json;
}

std::vector<Lag> lags_of_group(Job& job) {
  Group group = of_group_in_path(job, cluster::group);
  std::map<TopicPartition, const GroupMember*> readers;
  // Without their assignments, which every lag would repeat.
  for (GroupMember& member : group.members)
    for (const TopicPartition& partition : std::exchange(member.assignment, {})) readers[partition] = &member;
  std::vector<Lag> lags;
  for (GroupOffset& offset : of_group_in_path(job, cluster::group_offsets)) {
    const auto reader = readers.find(offset.partition);
    lags.push_back({std::move(offset), reader == readers.end() ? GroupMember() : *reader->second});
  }
  return lags;
}

GroupMember consumer_in_path(Job& job) {
  return job.find(of_group_in_path(job, cluster::group).members, job.parameter("consumer_id"),
                  &GroupMember::member_id, "Consumer");
}

Json list_groups(Job& job) {
  return send_list(job, "KafkaConsumerGroupList", listed_groups(job, cluster::groups), &Group::group_id,
                   group_json);
}

Json get_group(Job& job) {
  return group_json(job, of_group_in_path(job, cluster::group));
}

Json list_consumers(Job& job) {
  return send_list(job, "KafkaConsumerList", of_group_in_path(job, cluster::group).members,
                   &GroupMember::member_id, consumer_json);
}

Json get_consumer(Job& job) {
  return consumer_json(job, consumer_in_path(job));
}

Json list_assignments(Job& job) {
  return send_list(job, "KafkaConsumerAssignmentList", consumer_in_path(job).assignment, std::identity(),
                   assignment_json);
}

Json get_assignment(Job& job) {
  const TopicPartition wanted{job.parameter("topic_name"), job.number("partition_id")};
  return assignment_json(job,
                         job.find(consumer_in_path(job).assignment, wanted, std::identity(), "Assignment"));
}

Json list_lags(Job& job) {
  return send_list(
      job, "KafkaConsumerLagList", lags_of_group(job), [](const Lag& lag) { return lag.offset.partition; },
      lag_json);
}

Json get_lag(Job& job) {
  const TopicPartition wanted{job.parameter("topic_name"), job.number("partition_id")};
  for (const Lag& lag : lags_of_group(job))
    if (lag.offset.partition == wanted) return lag_json(job, lag);
  return job.not_found(concat("The group has no offset for ", wanted, "."));
}

Json get_lag_summary(Job& job) {
  const std::string& group = job.parameter("consumer_group_id");
  const std::vector<Lag> lags = lags_of_group(job);
  Json json = job.item("KafkaConsumerGroupLagSummary", {kGroups, group, "lag-summary"},
                       concat("/consumer-group=", group, "/lag-summary"));
  Lag none;
  const Lag* most = lags.empty() ? &none : &lags.front();
  std::int64_t total = 0;
  for (const Lag& lag : lags) {
    const auto count = lag.offset.lag();
    if (!count)
      return job.fail({ClusterError::Kind::kRetriable,
                       concat("The lag is unknown: partition ", lag.offset.partition, " has no leader.")});
    total += *count;
    if (count > most->offset.lag()) most = &lag;
  }
  const TopicPartition& partition = most->offset.partition;
  json["consumer_group_id"] = group;
  json["max_lag_consumer_id"] = most->member.member_id;
  json["max_lag_instance_id"] = text_or_null(most->member.instance_id);
  json["max_lag_client_id"] = most->member.client_id;
  json["max_lag_topic_name"] = partition.topic;
  json["max_lag_partition_id"] = partition.partition;
  json["max_lag"] = most->offset.lag().value_or(0);
  json["total_lag"] = total;
  json["max_lag_consumer"] = job.related({kGroups, group, "consumers", most->member.member_id});
  json["max_lag_partition"] =
      job.related({"topics", partition.topic, "partitions", std::to_string(partition.partition)});
  return json;
}

}  // namespace

Rows consumer_group_rows() {
  return {
      Row("GET", "/v3/clusters/{cluster_id}/consumer-groups", "listConsumerGroups", "All consumer groups.",
          kRightForEach, list_groups, "ConsumerGroupDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}", "getConsumerGroup",
          "One consumer group.", kDescribeGroup, get_group, "ConsumerGroupData"),
      Row("GET", "/v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers", "listConsumers",
          "The members of a group.", kDescribeGroup, list_consumers, "ConsumerDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id}",
          "getConsumer", "One member.", kDescribeGroup, get_consumer, "ConsumerData"),
      Row("GET",
          "/v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id}/assignments",
          "listConsumerAssignments", "The partitions of a member.", kDescribeGroup, list_assignments,
          "ConsumerAssignmentDataList"),
      Row("GET",
          "/v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id}"
          "/assignments/{topic_name}/partitions/{partition_id}",
          "getConsumerAssignment", "One partition of a member.", kDescribeGroup, get_assignment,
          "ConsumerAssignmentData"),
      Row("GET", "/v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lags", "listConsumerLags",
          "Committed offsets and lags.", kDescribeGroup, list_lags, "ConsumerLagDataList"),
      Row("GET",
          "/v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lags/{topic_name}/partitions"
          "/{partition_id}",
          "getConsumerLag", "The lag of one partition.", kDescribeGroup, get_lag, "ConsumerLagData"),
      Row("GET", "/v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lag-summary",
          "getConsumerGroupLagSummary", "The largest lag and the sum of all lags.", kDescribeGroup,
          get_lag_summary, "ConsumerGroupLagSummaryData"),
  };
}

}  // namespace barnabas::services
