#include <algorithm>

#include "common/strings/text.h"
#include "services/admin/list.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

bool holds(const std::vector<std::int32_t>& ids, std::int32_t id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

Json partition_json(const Call& call, const std::string& topic, const Partition& partition) {
  const std::string number = std::to_string(partition.index);
  Json json = call.item("KafkaPartition", {"topics", topic, "partitions", number},
                        concat("/topic=", topic, "/partition=", number));
  json["topic_name"] = topic;
  json["partition_id"] = partition.index;
  if (partition.leader >= 0) {
    json["leader"] =
        call.related({"topics", topic, "partitions", number, "replicas", std::to_string(partition.leader)});
  }
  json["replicas"] = call.related({"topics", topic, "partitions", number, "replicas"});
  json["reassignment"] = call.related({"topics", topic, "partitions", number, "reassignment"});
  return json;
}

Json replica_json(const Call& call, const std::string& topic, const Partition& partition,
                  std::int32_t broker) {
  const std::string number = std::to_string(partition.index), id = std::to_string(broker);
  Json json = call.item("KafkaReplica", {"topics", topic, "partitions", number, "replicas", id},
                        concat("/topic=", topic, "/partition=", number, "/replica=", id));
  json["topic_name"] = topic;
  json["partition_id"] = partition.index;
  json["broker_id"] = broker;
  json["is_leader"] = partition.leader == broker;
  json["is_in_sync"] = holds(partition.isr, broker);
  json["broker"] = call.related({"brokers", id});
  return json;
}

Json reassignment_json(const Call& call, const std::string& topic, const Partition& partition) {
  const std::string number = std::to_string(partition.index);
  Json json = call.item("KafkaReassignment", {"topics", topic, "partitions", number, "reassignment"},
                        concat("/topic=", topic, "/partition=", number, "/reassignment"));
  json["topic_name"] = topic;
  json["partition_id"] = partition.index;
  json["adding_replicas"] = partition.adding_replicas;
  json["removing_replicas"] = partition.removing_replicas;
  json["replicas"] = call.related({"topics", topic, "partitions", number, "replicas"});
  return json;
}

bool moves(const Partition& partition) {
  return !partition.adding_replicas.empty() || !partition.removing_replicas.empty();
}

Partition partition_in_path(Job& job,
                            cluster::Reassignments reassignments = cluster::Reassignments::kOmitted) {
  const auto number = static_cast<std::size_t>(job.number("partition_id"));
  const Topic topic = job.call(cluster::topic, job.parameter("topic_name"), reassignments);
  if (number < topic.partitions.size()) return topic.partitions[number];
  job.fail(ClusterError::Kind::kUnknownTopicOrPartition);
  return {};
}

// Lists the partitions for which `wanted` holds: those of the path's topic, or of all if it names none.
Json send_partitions(Job& job, std::string_view kind, const std::function<bool(const Partition&)>& wanted,
                     std::function<Json(const Call&, const std::string& topic, const Partition&)> show,
                     cluster::Reassignments reassignments = cluster::Reassignments::kOmitted) {
  using Item = std::pair<std::string, Partition>;
  std::vector<Item> items;
  for (Topic& topic : job.request.parameters.contains("topic_name")
                          ? std::vector{job.call(cluster::topic, job.parameter("topic_name"), reassignments)}
                          : operations::visible_topics(job, reassignments))
    for (Partition& partition : topic.partitions)
      if (wanted(partition)) items.emplace_back(topic.name, std::move(partition));
  return send_list(
      job, kind, std::move(items), [](const Item& item) { return list_key(item.first, item.second.index); },
      [show](const Call& call, const Item& item) { return show(call, item.first, item.second); });
}

Json list_partitions(Job& job) {
  return send_partitions(job, "KafkaPartitionList", [](const Partition&) { return true; }, partition_json);
}

Json get_partition(Job& job) {
  return partition_json(job, job.parameter("topic_name"), partition_in_path(job));
}

Json get_offsets(Job& job) {
  const TopicPartition which{job.parameter("topic_name"), job.number("partition_id")};
  const OffsetRange range = job.call(cluster::offset_range, which);
  const std::string number = std::to_string(which.partition);
  Json json = job.item("KafkaPartition", {"topics", which.topic, "partitions", number, "offset"},
                       concat("/topic=", which.topic, "/partition=", number));
  json["topic_name"] = which.topic;
  json["partition_id"] = which.partition;
  json["earliest_offset"] = range.earliest_offset;
  json["latest_offset"] = range.latest_offset;
  return json;
}

Json list_replicas(Job& job) {
  const Partition partition = partition_in_path(job);
  return send_list(job, "KafkaReplicaList", partition.replicas, std::identity(),
                   [partition](const Call& call, std::int32_t broker) {
                     return replica_json(call, call.parameter("topic_name"), partition, broker);
                   });
}

Json get_replica(Job& job) {
  const std::int32_t broker = job.number("broker_id");
  const Partition partition = partition_in_path(job);
  return replica_json(job, job.parameter("topic_name"), partition,
                      job.find(partition.replicas, broker, std::identity(), "Replica"));
}

Json get_reassignment(Job& job) {
  job.require(Operation::kDescribe, ResourceType::kCluster, kClusterResource);
  const Partition partition = partition_in_path(job, cluster::Reassignments::kIncluded);
  if (!moves(partition)) return job.not_found("The partition is not being reassigned.");
  return reassignment_json(job, job.parameter("topic_name"), partition);
}

Json list_reassignments(Job& job) {
  job.require(Operation::kDescribe, ResourceType::kCluster, kClusterResource);
  return send_partitions(job, "KafkaReassignmentList", moves, reassignment_json,
                         cluster::Reassignments::kIncluded);
}

Json list_replicas_of_broker(Job& job) {
  const std::int32_t broker = job.number("broker_id");
  return send_partitions(
      job, "KafkaReplicaList",
      [broker](const Partition& partition) { return holds(partition.replicas, broker); },
      [broker](const Call& call, const std::string& topic, const Partition& partition) {
        return replica_json(call, topic, partition, broker);
      });
}

}  // namespace

Rows replica_rows() {
  return {
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}/partitions", "listPartitions",
          "The partitions of a topic.", kDescribeTopic, list_partitions, "PartitionDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}", "getPartition",
          "One partition.", kDescribeTopic, get_partition, "PartitionData"),
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/offset",
          "listPartitionOffsets", "The offset of the first record and the one after the last.",
          kDescribeTopic, get_offsets, "PartitionWithOffsetsData"),
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/replicas",
          "listReplicas", "The replicas of a partition.", kDescribeTopic, list_replicas, "ReplicaDataList"),
      Row("GET",
          "/v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/replicas/{broker_id}",
          "getReplica", "One replica.", kDescribeTopic, get_replica, "ReplicaData"),
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/reassignment",
          "getReassignment", "The running reassignment of a partition.", kDescribeTopic, get_reassignment,
          "ReassignmentData"),
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}/partitions/-/reassignment",
          "listTopicReassignments", "The running reassignments of a topic.", kDescribeTopic,
          list_reassignments, "ReassignmentDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/topics/-/partitions/-/reassignment", "listReassignments",
          "All running reassignments.", kRightForEach, list_reassignments, "ReassignmentDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/brokers/{broker_id}/partition-replicas", "listBrokerReplicas",
          "The replicas that a broker holds.", kRightForEach, list_replicas_of_broker, "ReplicaDataList"),
  };
}

}  // namespace barnabas::services
