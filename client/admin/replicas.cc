#include "client/admin/replicas.h"

#include <algorithm>

#include "client/admin/first_error.h"
#include "client/admin/nodes.h"
#include "client/admin/topic_entry.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/alter_replica_log_dirs_request.h"
#include "protocol/messages/alter_replica_log_dirs_response.h"
#include "protocol/messages/describe_log_dirs_request.h"
#include "protocol/messages/elect_leaders_request.h"
#include "protocol/messages/elect_leaders_response.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"

namespace barnabas::client {
namespace {

template <class Response>
Result<Response, Error> planner_answer(Response& response, bool has_own_fields) {
  if (auto fine = outcome_of(response); !fine) return unexpected(std::move(fine.error()));
  if (has_own_fields) return std::move(response);
  return unexpected(Error{Error::Kind::kUnsupportedVersion,
                          "The active controller is Apache Kafka or an older Barnabas, which does not manage "
                          "nodes. Upgrade it, or use barnabas reassign-partitions."});
}

}  // namespace

AdminCall<Reassignments> list_reassignments(const PartitionChoice& partitions) {
  protocol::ListPartitionReassignmentsRequest request;
  request.topics.reset();
  if (partitions) {
    auto& topics = request.topics.emplace();
    for (const TopicPartition& one : *partitions)
      topic_entry(topics, one).partition_indexes.push_back(one.partition);
  }
  const auto read = [](const auto& response) {
    Reassignments all;
    for (const auto& topic : response.topics)
      for (const auto& one : topic.partitions)
        all[{topic.name, one.partition_index}] = {one.replicas, one.adding_replicas, one.removing_replicas};
    return outcome_of(response, std::move(all));
  };
  return admin_call<protocol::ListPartitionReassignmentsResponse>("listPartitionReassignments", kController,
                                                                  std::move(request), read);
}

AdminCall<ByPartition<void>> alter_reassignments(
    const std::map<TopicPartition, std::optional<Brokers>>& partitions,
    bool allows_other_replication_factor) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.allow_replication_factor_change = allows_other_replication_factor;
  for (const auto& [partition, brokers] : partitions) {
    auto& wanted = topic_entry(request.topics, partition).partitions.emplace_back();
    wanted.partition_index = partition.partition;
    wanted.replicas = brokers;
  }
  const auto read = [](const auto& response) {
    ByPartition<void> all;
    for (const auto& topic : response.responses)
      for (const auto& one : topic.partitions) all[{topic.name, one.partition_index}] = outcome_of(one);
    return outcome_of(response, std::move(all));
  };
  return admin_call<protocol::AlterPartitionReassignmentsResponse>("alterPartitionReassignments", kController,
                                                                   std::move(request), read);
}

AdminCall<NodeReport> describe_nodes() {
  protocol::ListPartitionReassignmentsRequest request;
  request.topics.emplace();  // null would also list all moves
  request.include_nodes = true;
  return admin_call<NodeReport>(
      "listPartitionReassignments", kController, std::move(request),
      [](NodeReport& report) { return planner_answer(report, !report.nodes.empty()); });
}

AdminCall<MovePlan> change_nodes(const NodeChange& change) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.change = std::to_underlying(change.kind);
  request.is_dry_run = change.is_dry_run;
  request.node_id = change.node;
  request.topic = change.topic;
  request.replication_factor = change.replicas;
  request.throttle = change.throttle;
  return admin_call<MovePlan>("alterPartitionReassignments", kController, std::move(request),
                              [](MovePlan& plan) { return planner_answer(plan, plan.move_count >= 0); });
}

AdminCall<ByPartition<void>> elect_leaders(Election type, const PartitionChoice& partitions) {
  protocol::ElectLeadersRequest request;
  request.election_type = static_cast<std::int8_t>(type);
  request.topic_partitions.reset();
  if (partitions) {
    auto& topics = request.topic_partitions.emplace();
    for (const TopicPartition& one : *partitions)
      topic_entry(topics, one).partitions.push_back(one.partition);
  }
  const auto read = [](const auto& response) {
    ByPartition<void> all;
    for (const auto& topic : response.replica_election_results)
      for (const auto& one : topic.partition_result) all[{topic.topic, one.partition_id}] = outcome_of(one);
    return outcome_of(response, std::move(all));
  };
  return admin_call<protocol::ElectLeadersResponse>("electLeaders", kController, std::move(request), read);
}

AdminCall<std::vector<LogDir>> describe_log_dirs(std::int32_t broker, const PartitionChoice& partitions) {
  protocol::DescribeLogDirsRequest request;
  request.include_remote_sizes = partitions.has_value();
  request.topics.reset();
  if (partitions) {
    auto& topics = request.topics.emplace();
    for (const TopicPartition& one : *partitions)
      topic_entry(topics, one).partitions.push_back(one.partition);
  }
  return admin_call<protocol::DescribeLogDirsResponse>(
      partitions ? "describeReplicaLogDirs" : "describeLogDirs", node(broker), std::move(request),
      [](auto& response) { return outcome_of(response, std::move(response.results)); });
}

AdminCall<ByPartition<void>> move_to_log_dirs(std::int32_t broker,
                                              const std::map<TopicPartition, std::string>& paths) {
  protocol::AlterReplicaLogDirsRequest request;
  for (const auto& [partition, path] : paths) {
    auto dir = std::ranges::find(request.dirs, path,
                                 &protocol::AlterReplicaLogDirsRequest::AlterReplicaLogDir::path);
    if (dir == request.dirs.end()) (dir = request.dirs.emplace(dir))->path = path;
    topic_entry(dir->topics, partition).partitions.push_back(partition.partition);
  }
  const auto read = [](const auto& response) -> Result<ByPartition<void>, Error> {
    ByPartition<void> all;
    for (const auto& topic : response.results)
      for (const auto& one : topic.partitions) all[{topic.topic_name, one.partition_index}] = outcome_of(one);
    return all;
  };
  return admin_call<protocol::AlterReplicaLogDirsResponse>("alterReplicaLogDirs", node(broker),
                                                           std::move(request), read);
}

}  // namespace barnabas::client
