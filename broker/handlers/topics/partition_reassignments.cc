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

}  // namespace

void handle_alter_partition_reassignments(const dispatch::RequestContext&, const AdminService& service,
                                          AlterPartitionReassignmentsRequest&& request,
                                          dispatch::Reply<AlterPartitionReassignmentsResponse> reply) {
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
    return reply.send(response);
  }
  image->for_each_topic([&response](const auto& topic) {
    std::vector<std::int32_t> all;
    for (std::int32_t number = 0; number < topic->partition_count(); ++number) all.push_back(number);
    add_ongoing(response, *topic, all);
  });
  reply.send(response);
}

}  // namespace barnabas::broker
