#include "broker/controller_apis/apis.h"

#include <utility>

#include "broker/controller_apis/refusals.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using controller::AlteredPartition;
using controller::AlterPartition;
using protocol::wire;

AlterPartition proposal_of(const Uuid& topic_id,
                           const protocol::AlterPartitionRequest::PartitionData& partition) {
  AlterPartition wanted;
  wanted.topic_id = topic_id;
  wanted.partition = partition.partition_index;
  wanted.leader_epoch = partition.leader_epoch;
  wanted.partition_epoch = partition.partition_epoch;
  wanted.recovery_state = partition.leader_recovery_state;
  for (const std::int32_t broker : partition.new_isr) wanted.isr.push_back({broker});
  for (const auto& replica : partition.new_isr_with_epochs)
    wanted.isr.push_back({replica.broker_id, replica.broker_epoch});
  return wanted;
}

protocol::AlterPartitionResponse response_of(const std::vector<AlteredPartition>& altered) {
  protocol::AlterPartitionResponse response;
  for (const AlteredPartition& one : altered) {
    if (response.topics.empty() || response.topics.back().topic_id != one.topic_id)
      response.topics.emplace_back().topic_id = one.topic_id;
    auto& partition = response.topics.back().partitions.emplace_back();
    partition.partition_index = one.partition;
    partition.error_code = wire(one.error.code);
    if (!one.error.ok()) continue;
    partition.leader_id = one.state.leader;
    partition.leader_epoch = one.state.leader_epoch;
    partition.isr = one.state.isr;
    partition.leader_recovery_state = static_cast<std::int8_t>(one.state.recovery_state);
    partition.partition_epoch = one.state.partition_epoch;
  }
  return response;
}

}  // namespace

void handle_alter_partition(const dispatch::RequestContext&, const NodeService& service,
                            protocol::AlterPartitionRequest&& request,
                            dispatch::Reply<protocol::AlterPartitionResponse> reply) {
  std::vector<AlterPartition> partitions;
  for (const auto& topic : request.topics)
    for (const auto& partition : topic.partitions)
      partitions.push_back(proposal_of(topic.topic_id, partition));
  service.controller.alter_partitions(
      request.broker_id, request.broker_epoch, std::move(partitions),
      [reply = std::move(reply)](controller::ApiResult<std::vector<AlteredPartition>> altered) mutable {
        if (altered) return reply.send(response_of(*altered));
        note_stale_epoch(altered.error());
        protocol::AlterPartitionResponse response;
        response.error_code = wire(altered.error().code);
        reply.send(response);
      });
}

void handle_assign_replicas_to_dirs(const dispatch::RequestContext&, const NodeService& service,
                                    protocol::AssignReplicasToDirsRequest&& request,
                                    dispatch::Reply<protocol::AssignReplicasToDirsResponse> reply) {
  std::vector<controller::ReplicaDirectory> replicas;
  protocol::AssignReplicasToDirsResponse response;
  for (const auto& directory : request.directories) {
    auto& assigned = response.directories.emplace_back();
    assigned.id = directory.id;
    for (const auto& topic : directory.topics) {
      auto& assigned_topic = assigned.topics.emplace_back();
      assigned_topic.topic_id = topic.topic_id;
      for (const auto& partition : topic.partitions) {
        auto& replica = replicas.emplace_back();
        replica.topic_id = topic.topic_id;
        replica.partition = partition.partition_index;
        replica.directory = directory.id;
        assigned_topic.partitions.emplace_back().partition_index = partition.partition_index;
      }
    }
  }
  service.controller.assign_directories(
      request.broker_id, request.broker_epoch, std::move(replicas),
      [response = std::move(response), reply = std::move(reply)](const controller::ApiError& error) mutable {
        if (!error.ok()) response = {};
        note_stale_epoch(error);
        response.error_code = wire(error.code);
        reply.send(response);
      });
}

}  // namespace barnabas::broker
