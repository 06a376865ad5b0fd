#include "tools/admin/reassignments.h"

#include <algorithm>

#include "common/logging.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/alter_replica_log_dirs_request.h"
#include "protocol/messages/alter_replica_log_dirs_response.h"
#include "protocol/messages/describe_log_dirs_request.h"
#include "protocol/messages/describe_log_dirs_response.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"

namespace barnabas::tools {
namespace {

const Logger reassignments_logger("org.apache.kafka.tools.reassign.ReassignPartitionsCommand");

}  // namespace

using protocol::ErrorCode;

std::map<TopicPartition, OngoingReassignment> list_reassignments(
    AdminClient& admin, const std::optional<std::set<TopicPartition>>& partitions) {
  protocol::ListPartitionReassignmentsRequest request;
  if (partitions) {
    auto& topics = request.topics.emplace();
    for (const TopicPartition& partition : *partitions) {
      if (topics.empty() || topics.back().name != partition.topic)
        topics.emplace_back().name = partition.topic;
      topics.back().partition_indexes.push_back(partition.partition);
    }
  }
  auto response = admin.ask<protocol::ListPartitionReassignmentsResponse>("listPartitionReassignments",
                                                                          kController, request);
  throw_if_error(response.error_code, response.error_message);
  std::map<TopicPartition, OngoingReassignment> out;
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      out[{topic.name, partition.partition_index}] = {std::move(partition.replicas),
                                                      std::move(partition.adding_replicas),
                                                      std::move(partition.removing_replicas)};
    }
  }
  return out;
}

std::map<TopicPartition, Failure> alter_reassignments(
    AdminClient& admin, const std::map<TopicPartition, std::optional<Brokers>>& partitions,
    bool allows_other_replication_factor) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.allow_replication_factor_change = allows_other_replication_factor;
  for (const auto& [partition, brokers] : partitions) {
    if (request.topics.empty() || request.topics.back().name != partition.topic)
      request.topics.emplace_back().name = partition.topic;
    auto& added = request.topics.back().partitions.emplace_back();
    added.partition_index = partition.partition;
    added.replicas = brokers;
  }
  const auto response = admin.ask<protocol::AlterPartitionReassignmentsResponse>(
      "alterPartitionReassignments", kController, request);
  throw_if_error(response.error_code, response.error_message);
  std::map<TopicPartition, Failure> errors;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      const ErrorCode error = protocol::error_from_wire(partition.error_code);
      if (error != ErrorCode::kNone) {
        errors.emplace(TopicPartition{topic.name, partition.partition_index},
                       Failure(error, partition.error_message));
      }
    }
  }
  return errors;
}

std::map<Replica, ReplicaLogDirs> find_log_dirs(AdminClient& admin, const std::set<Replica>& replicas) {
  std::map<std::int32_t, protocol::DescribeLogDirsRequest> requests;
  std::map<Replica, ReplicaLogDirs> out;
  for (const Replica& replica : replicas) {
    out[replica];
    auto& request = requests[replica.broker];
    if (!request.topics) request.topics.emplace();
    if (request.topics->empty() || request.topics->back().topic != replica.partition.topic)
      request.topics->emplace_back().topic = replica.partition.topic;
    request.topics->back().partitions.push_back(replica.partition.partition);
  }
  for (const auto& [broker, request] : requests) {
    const auto response =
        admin.ask<protocol::DescribeLogDirsResponse>("describeReplicaLogDirs", node(broker), request);
    throw_if_error(response.error_code);
    for (const auto& dir : response.results) {
      for (const auto& topic : dir.topics) {
        for (const auto& partition : topic.partitions) {
          const auto found = out.find({broker, {topic.name, partition.partition_index}});
          if (found == out.end()) continue;
          (partition.is_future_key ? found->second.future : found->second.current) = dir.log_dir;
        }
      }
    }
  }
  return out;
}

std::set<Replica> move_to_log_dirs(AdminClient& admin, const std::map<Replica, std::string>& log_dirs) {
  std::map<std::int32_t, protocol::AlterReplicaLogDirsRequest> requests;
  for (const auto& [replica, path] : log_dirs) {
    auto& dirs = requests[replica.broker].dirs;
    auto dir = std::ranges::find(dirs, path, &protocol::AlterReplicaLogDirsRequest::AlterReplicaLogDir::path);
    if (dir == dirs.end()) {
      dir = dirs.emplace(dir);
      dir->path = path;
    }
    auto& topics = dir->topics;
    if (topics.empty() || topics.back().name != replica.partition.topic)
      topics.emplace_back().name = replica.partition.topic;
    topics.back().partitions.push_back(replica.partition.partition);
  }
  std::set<Replica> accepted;
  for (const auto& [broker, request] : requests) {
    const auto response =
        admin.ask<protocol::AlterReplicaLogDirsResponse>("alterReplicaLogDirs", node(broker), request);
    for (const auto& topic : response.results) {
      for (const auto& partition : topic.partitions) {
        const Replica replica{broker, {topic.topic_name, partition.partition_index}};
        const ErrorCode error = protocol::error_from_wire(partition.error_code);
        if (error == ErrorCode::kNone) {
          accepted.insert(replica);
        } else if (error != ErrorCode::kReplicaNotAvailable) {
          reassignments_logger.error("Broker ", broker, " refuses to move ", replica.partition, " to ",
                                     log_dirs.at(replica), ": ", Failure(error).to_string());
          throw Failure("org.apache.kafka.tools.AdminCommandFailedException",
                        concat("Failed to alter dir for ", replica));
        }
      }
    }
  }
  return accepted;
}

}  // namespace barnabas::tools
