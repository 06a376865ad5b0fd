#include "broker/handlers/topics/apis.h"

#include <utility>
#include <vector>

#include "controller/commands.h"

namespace barnabas::broker {
namespace {

using controller::ReassignedPartition;
using protocol::AlterPartitionReassignmentsRequest;
using protocol::AlterPartitionReassignmentsResponse;
using protocol::ListPartitionReassignmentsRequest;
using protocol::ListPartitionReassignmentsResponse;

// Adds the topic if one of the partitions is being reassigned.
void add_ongoing(ListPartitionReassignmentsResponse& response, const controller::TopicImage& topic,
                 const std::vector<std::int32_t>& numbers) {
  ListPartitionReassignmentsResponse::OngoingTopicReassignment ongoing;
  ongoing.name = topic.name;
  for (const std::int32_t number : numbers) {
    const auto* partition = topic.partition(number);
    if (partition == nullptr || (partition->adding_replicas.empty() && partition->removing_replicas.empty()))
      continue;
    auto& added = ongoing.partitions.emplace_back();
    added.partition_index = number;
    added.replicas = partition->replicas;
    added.adding_replicas = partition->adding_replicas;
    added.removing_replicas = partition->removing_replicas;
  }
  if (!ongoing.partitions.empty()) response.topics.push_back(std::move(ongoing));
}

void put_planned_moves(const controller::balance::ChangeReply& plan,
                       AlterPartitionReassignmentsResponse& response) {
  constexpr std::size_t kMaxListedMoves = 1'000;
  response.move_count = static_cast<std::int32_t>(plan.moves.size());
  response.cancel_count = plan.cancel_count;
  response.notes = plan.notes;
  for (const controller::balance::Move& move : plan.moves) {
    response.bytes_to_copy += move.bytes;
    if (response.moves.size() == kMaxListedMoves) continue;
    auto& listed = response.moves.emplace_back();
    listed.topic = move.name.topic;
    listed.partition = move.name.partition;
    listed.old_replicas = move.from;
    listed.new_replicas = move.to;
    listed.bytes_to_copy = move.bytes;
  }
}

void serve_node_change(const AdminService& service, const AlterPartitionReassignmentsRequest& request,
                       dispatch::Reply<AlterPartitionReassignmentsResponse> reply) {
  auto answer = [reply = std::move(reply)](
                    const controller::ApiResult<controller::balance::ChangeReply>& plan) mutable {
    AlterPartitionReassignmentsResponse response;
    const controller::ApiError error = plan ? controller::ApiError() : plan.error();
    response.error_code = protocol::wire(error.code);
    response.error_message = error.nullable_message();
    response.move_count = 0;
    if (plan) put_planned_moves(*plan, response);
    reply.send(response);
  };
  if (!request.topics.empty())
    return answer(controller::refuse(protocol::ErrorCode::kInvalidRequest,
                                     "A change or a dry run cannot list partitions."));
  service.controller.change_nodes(
      {static_cast<controller::balance::Change>(request.change), request.is_dry_run, request.node_id,
       request.topic, request.replication_factor, request.throttle},
      std::move(answer));
}

void put_cluster_status(const controller::balance::ClusterStatus& status,
                        ListPartitionReassignmentsResponse& response) {
  response.cancel_count = status.cancel_count;
  for (const controller::balance::NodeStatus& node : status.nodes) {
    auto& listed = response.nodes.emplace_back();
    listed.node_id = node.id;
    listed.rack = node.rack;
    listed.is_broker = node.is_broker;
    listed.is_voter = node.is_voter;
    listed.is_active_controller = node.is_active_controller;
    listed.is_alive = node.is_alive;
    listed.is_leaving = node.is_leaving;
    listed.set_aside_for = node.set_aside_for;
    listed.replicas = node.replicas;
    listed.in_sync_replicas = node.in_sync_replicas;
    listed.leaders = node.leaders;
    listed.bytes = node.bytes;
    listed.free_bytes = node.free_bytes;
    listed.stop_risks = node.stop_risks;
    listed.stop_notes = node.stop_notes;
  }
  for (const controller::balance::ChangeStatus& change : status.changes) {
    auto& listed = response.changes.emplace_back();
    listed.change = std::to_underlying(change.command.change);
    listed.node_id = change.command.node;
    listed.topic = change.command.topic;
    listed.replication_factor = change.command.factor;
    listed.throttle = change.command.throttle;
    listed.is_automatic = change.is_automatic;
    listed.moves_left = change.moves_left;
    listed.bytes_left = change.bytes_left;
    listed.obstacle = change.obstacle;
  }
}

}  // namespace

void handle_alter_partition_reassignments(const dispatch::RequestContext&, const AdminService& service,
                                          AlterPartitionReassignmentsRequest&& request,
                                          dispatch::Reply<AlterPartitionReassignmentsResponse> reply) {
  if (request.change != 0 || request.is_dry_run) return serve_node_change(service, request, std::move(reply));
  controller::ReassignPartitionsCommand command;
  command.may_change_factor = request.allow_replication_factor_change;
  AlterPartitionReassignmentsResponse response;
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  for (auto& topic : request.topics) {
    auto& answered = response.responses.emplace_back();
    answered.name = topic.name;
    for (auto& partition : topic.partitions) {
      answered.partitions.emplace_back().partition_index = partition.partition_index;
      auto& wanted = command.partitions.emplace_back();
      wanted.topic = topic.name;
      wanted.partition = partition.partition_index;
      wanted.replicas = std::move(partition.replicas);
    }
  }
  service.controller.reassign_partitions(
      std::move(command), [response = std::move(response), reply = std::move(reply)](
                              const std::vector<ReassignedPartition>& results) mutable {
        auto next = results.begin();  // in the order of the request
        for (auto& topic : response.responses) {
          for (auto& partition : topic.partitions) {
            partition.error_code = static_cast<std::int16_t>(next->error.code);
            partition.error_message = next->error.nullable_message();
            ++next;
          }
        }
        reply.send(response);
      });
}

void handle_list_partition_reassignments(const dispatch::RequestContext&, const AdminService& service,
                                         ListPartitionReassignmentsRequest&& request,
                                         dispatch::Reply<ListPartitionReassignmentsResponse> reply) {
  const auto image = service.metadata.get();
  ListPartitionReassignmentsResponse response;
  if (request.topics) {
    for (const auto& wanted : *request.topics)
      if (const auto topic = image->topic(wanted.name))
        add_ongoing(response, *topic, wanted.partition_indexes);
  } else {
    image->for_each_topic([&response](const auto& topic) {
      std::vector<std::int32_t> all;
      for (std::int32_t number = 0; number < topic->partition_count(); ++number) all.push_back(number);
      add_ongoing(response, *topic, all);
    });
  }
  if (!request.include_nodes) return reply.send(response);
  service.controller.describe_nodes(
      [response = std::move(response), reply = std::move(reply)](
          const controller::ApiResult<controller::balance::ClusterStatus>& status) mutable {
        if (status) {
          put_cluster_status(*status, response);
        } else {
          response.error_code = protocol::wire(status.error().code);
          response.error_message = status.error().message;
        }
        reply.send(response);
      });
}

}  // namespace barnabas::broker
