#include "broker/handlers/topics/apis.h"

#include "broker/access.h"
#include "broker/refuse_request.h"
#include "controller/commands.h"

namespace barnabas::broker {
namespace {

using controller::ElectedPartition;
using controller::ElectLeadersCommand;
using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;
using protocol::ErrorCode;

// Version 0 has no error for the whole request.
ElectLeadersResponse cluster_refusal(const ElectLeadersRequest& request, std::int16_t version) {
  constexpr auto kError = ErrorCode::kClusterAuthorizationFailed;
  ElectLeadersResponse response;
  if (version > 0) response.error_code = protocol::wire(kError);
  if (!request.topic_partitions) return response;
  for (const auto& topic : *request.topic_partitions) {
    auto& refused = response.replica_election_results.emplace_back();
    refused.topic = topic.topic;
    for (const std::int32_t partition : topic.partitions) {
      auto& result = refused.partition_result.emplace_back();
      result.partition_id = partition;
      mark_refused(result, kError);
    }
  }
  return response;
}

ElectLeadersResponse build_response(const std::vector<ElectedPartition>& elected) {
  ElectLeadersResponse response;
  for (const ElectedPartition& partition : elected) {
    auto& topics = response.replica_election_results;
    if (topics.empty() || topics.back().topic != partition.topic)
      topics.emplace_back().topic = partition.topic;
    auto& result = topics.back().partition_result.emplace_back();
    result.partition_id = partition.partition;
    result.error_code = static_cast<std::int16_t>(partition.error.code);
    result.error_message = partition.error.nullable_message();
  }
  return response;
}

}  // namespace

void handle_elect_leaders(const dispatch::RequestContext& context, const AdminService& service,
                          ElectLeadersRequest&& request, dispatch::Reply<ElectLeadersResponse> reply) {
  if (!Access(context).allows_cluster(Operation::kAlter))
    return reply.send(cluster_refusal(request, context.api_version));
  if (request.election_type != 0 && request.election_type != 1)
    return refuse_request(reply, ErrorCode::kInvalidRequest);
  ElectLeadersCommand command;
  command.type = static_cast<controller::ElectionType>(request.election_type);
  if (request.topic_partitions) {
    command.topics.emplace();
    for (auto& topic : *request.topic_partitions) {
      command.topics->emplace_back(std::move(topic.topic), std::move(topic.partitions));
    }
  }
  service.controller.elect_leaders(std::move(command),
                                   [reply = std::move(reply)](std::vector<ElectedPartition> elected) mutable {
                                     reply.send(build_response(elected));
                                   });
}

}  // namespace barnabas::broker
