// Share groups (KIP-932): /v3/.../share-groups as the Confluent REST API has them, and their offsets.
#include <algorithm>

#include "common/text.h"
#include "services/admin/routes/list.h"
#include "services/admin/routes/routes.h"

namespace barnabas::admin {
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

Json share_group_json(const Call& call, const ShareGroupInfo& group) {
  Json json = call.item("KafkaShareGroup", {kShareGroups, group.group_id}, "/share-group=" + group.group_id);
  Json partitions = Json::array();
  for (const TopicPartition& partition : group.partitions) {
    partitions.push_back(share_partition_json(call, group.group_id, partition));
  }
  json["share_group_id"] = group.group_id;
  json["state"] = upper_snake(group.state);
  json["coordinator"] = call.related({"brokers", std::to_string(group.coordinator)});
  json["consumers"] = call.related({kShareGroups, group.group_id, "consumers"});
  json["consumer_count"] = group.members.size();
  json["partition_count"] = group.partitions.size();
  json["assigned_topic_partitions"] = std::move(partitions);
  return json;
}

Json share_consumer_json(const Call& call, const std::string& group, const GroupMember& member) {
  Json json = call.item("KafkaShareGroupConsumer", {kShareGroups, group, "consumers", member.member_id},
                        concat("/share-group=", group, "/consumer=", member.member_id));
  json["group_id"] = group;
  json["consumer_id"] = member.member_id;
  json["client_id"] = member.client_id;
  json["assignments"] = call.related({kShareGroups, group, "consumers", member.member_id, "assignments"});
  return json;
}

Json share_assignment_json(const Call& call, const std::string& group, const std::string& member,
                           const TopicPartition& partition) {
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

template <class Next>
void with_share_group(Call call, Next next) {
  Backend& backend = call.backend;
  const std::string id = call.parameter("group_id");
  backend.share_group(id, then<ShareGroupInfo>(std::move(call), std::move(next)));
}

template <class Next>
void with_share_member(Call call, Next next) {
  with_share_group(std::move(call), [next](Call asked, const ShareGroupInfo& group) {
    const std::string& id = asked.parameter("consumer_id");
    for (const GroupMember& member : group.members) {
      if (member.member_id == id) return next(std::move(asked), group.group_id, member);
    }
    asked.not_found(concat("Consumer ", id, " cannot be found."));
  });
}

void list_share_groups(Call call) {
  Backend& backend = call.backend;
  backend.share_groups(then_list<ShareGroupInfo>(std::move(call), "KafkaShareGroupList",
                                                 &ShareGroupInfo::group_id, share_group_json));
}

// Not for groups of other types: with_group() sends 404 for them.
void delete_group(Call call) {
  with_share_group(std::move(call), [](Call asked, const ShareGroupInfo& group) {
    Backend& backend = asked.backend;
    backend.delete_group(group.group_id,
                         then<Done>(std::move(asked), [](Call last, Done) { last.send_nothing(); }));
  });
}

void list_share_consumers(Call call) {
  with_share_group(std::move(call), [](Call asked, const ShareGroupInfo& group) {
    send_list(std::move(asked), "KafkaShareGroupConsumerList", group.members, &GroupMember::member_id,
              [id = group.group_id](const Call& last, const GroupMember& member) {
                return share_consumer_json(last, id, member);
              });
  });
}

void list_share_assignments(Call call) {
  with_share_member(std::move(call), [](Call asked, const std::string& group, const GroupMember& member) {
    send_list(std::move(asked), "KafkaShareGroupConsumerAssignmentList", member.assignment, std::identity(),
              [group, id = member.member_id](const Call& last, const TopicPartition& partition) {
                return share_assignment_json(last, group, id, partition);
              });
  });
}

Json offset_json(const Call& call, const std::string& group, const ShareOffset& offset) {
  Json json = share_partition_json(call, group, offset.partition);
  json["kind"] = "BarnabasShareGroupOffset";
  json["group_id"] = group;
  json["start_offset"] = offset.start_offset ? Json(*offset.start_offset) : Json();
  json["lag"] = offset.lag ? Json(*offset.lag) : Json();
  return json;
}

void list_offsets(Call call) {
  Backend& backend = call.backend;
  const std::string id = call.parameter("group_id");
  backend.share_offsets(
      id, then_list<ShareOffset>(
              std::move(call), "BarnabasShareGroupOffsetList", &ShareOffset::partition,
              [id](const Call& asked, const ShareOffset& offset) { return offset_json(asked, id, offset); }));
}

}  // namespace

void add_share_group_routes(Router& router, Backend& backend) {
  const auto add = [&](std::string_view method, std::string_view path, std::string_view id,
                       std::string_view summary, std::string_view schema, std::function<void(Call)> handler) {
    router.add(paged({.method = method,
                      .path = path,
                      .operation_id = id,
                      .summary = summary,
                      .handler = in_cluster(backend, std::move(handler)),
                      .response_schema = schema}));
  };
  add("GET", "/v3/clusters/{cluster_id}/share-groups", "listShareGroups", "All share groups.",
      "ShareGroupDataList", list_share_groups);
  add("GET", "/v3/clusters/{cluster_id}/share-groups/{group_id}", "getShareGroup", "One share group.",
      "ShareGroupData", [](Call call) {
        with_share_group(std::move(call), [](Call asked, const ShareGroupInfo& group) {
          asked.send(200, share_group_json(asked, group));
        });
      });
  add("DELETE", "/v3/clusters/{cluster_id}/share-groups/{group_id}", "deleteShareGroup",
      "Deletes a share group without members.", "", delete_group);
  add("GET", "/v3/clusters/{cluster_id}/share-groups/{group_id}/consumers", "listShareGroupConsumers",
      "The members of a share group.", "ShareGroupConsumerDataList", list_share_consumers);
  add("GET", "/v3/clusters/{cluster_id}/share-groups/{group_id}/consumers/{consumer_id}",
      "getShareGroupConsumer", "One member of a share group.", "ShareGroupConsumerData", [](Call call) {
        with_share_member(std::move(call),
                          [](Call asked, const std::string& group, const GroupMember& member) {
                            asked.send(200, share_consumer_json(asked, group, member));
                          });
      });
  add("GET", "/v3/clusters/{cluster_id}/share-groups/{group_id}/consumers/{consumer_id}/assignments",
      "listShareGroupConsumerAssignments", "The partitions of a member of a share group.",
      "ShareGroupConsumerAssignmentDataList", list_share_assignments);
  add("GET", "/barnabas/v1/clusters/{cluster_id}/share-groups/{group_id}/offsets", "listShareGroupOffsets",
      "The start offsets and lags of a share group.", "ShareGroupOffsetDataList", list_offsets);
}

}  // namespace barnabas::admin
