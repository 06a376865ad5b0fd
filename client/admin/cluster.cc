#include "client/admin/cluster.h"

#include <algorithm>

#include "client/admin/first_error.h"
#include "client/admin/topic_entry.h"
#include "client/versions.h"
#include "protocol/messages/add_raft_voter_response.h"
#include "protocol/messages/describe_quorum_request.h"
#include "protocol/messages/remove_raft_voter_request.h"
#include "protocol/messages/remove_raft_voter_response.h"
#include "protocol/messages/unregister_broker_request.h"
#include "protocol/messages/unregister_broker_response.h"
#include "protocol/messages/unregister_controller_request.h"
#include "protocol/messages/unregister_controller_response.h"
#include "protocol/messages/update_features_request.h"
#include "protocol/messages/update_features_response.h"

namespace barnabas::client {

AdminCall<ClusterNodes> find_brokers() {
  return admin_call<protocol::MetadataResponse>(
      "listNodes", kAnyNode, metadata_request(std::vector<std::string>(), true),
      [](const protocol::MetadataResponse& response) -> Result<ClusterNodes, Error> {
        return nodes_in(response);
      });
}

protocol::DescribeClusterRequest cluster_request(const ClusterQuestion& question) {
  constexpr std::int8_t kControllerEndpoints = 2;
  protocol::DescribeClusterRequest request;
  if (question.of_controllers) request.endpoint_type = kControllerEndpoints;
  request.include_fenced_brokers = question.with_fenced;
  request.include_cluster_authorized_operations = question.with_operations;
  request.include_observations = question.with_observations;
  request.steps_within_ms = question.steps_within_ms;
  return request;
}

AdminCall<protocol::DescribeClusterResponse> describe_cluster(const ClusterQuestion& question, Target to) {
  return admin_call<protocol::DescribeClusterResponse>(
      "listNodes", to, cluster_request(question),
      [](const auto& response) { return outcome_of(response, response); });
}

ClusterNodes nodes_in(const protocol::DescribeClusterResponse& response) {
  ClusterNodes all{response.cluster_id, response.controller_id, {}};
  for (const auto& each : response.brokers)
    all.nodes.push_back({each.broker_id, {each.host, static_cast<std::uint16_t>(each.port)}, each.rack});
  std::ranges::sort(all.nodes, {}, &Node::id);
  return all;
}

AdminCall<void> unregister_broker(std::int32_t id) {
  protocol::UnregisterBrokerRequest request;
  request.broker_id = id;
  return admin_call<protocol::UnregisterBrokerResponse>(
      "unregisterBroker", kController, request, [](const auto& response) { return outcome_of(response); });
}

AdminCall<void> unregister_controller(std::int32_t id) {
  protocol::UnregisterControllerRequest request;
  request.controller_id = id;
  return admin_call<protocol::UnregisterControllerResponse>(
      "unregisterController", kController, request,
      [](const auto& response) { return outcome_of(response); });
}

AdminCall<protocol::DescribeQuorumResponse> describe_quorum() {
  using Response = protocol::DescribeQuorumResponse;
  protocol::DescribeQuorumRequest request;
  topic_entry(request.topics, {"__cluster_metadata", 0}).partitions.emplace_back();
  const auto read = [](const Response& response) -> Result<Response, Error> {
    if (response.error_code != 0) return outcome_of(response, response);
    if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1)
      return unexpected(
          Error{Error::Kind::kMalformedResponse, "The response does not describe the metadata log"});
    return outcome_of(response.topics[0].partitions[0], response);
  };
  return admin_call<Response>("describeMetadataQuorum", kAnyNode, std::move(request), read);
}

AdminCall<void> add_voter(std::int32_t id, Uuid directory, std::vector<VoterListener> listeners) {
  protocol::AddRaftVoterRequest request;
  request.cluster_id = std::nullopt;
  request.voter_id = id;
  request.voter_directory_id = directory;
  request.listeners = std::move(listeners);
  return admin_call<protocol::AddRaftVoterResponse>(
      "addRaftVoter", kAnyNode, std::move(request),
      [](const auto& response) { return outcome_of(response); });
}

AdminCall<void> remove_voter(std::int32_t id, Uuid directory) {
  protocol::RemoveRaftVoterRequest request;
  request.cluster_id = std::nullopt;
  request.voter_id = id;
  request.voter_directory_id = directory;
  return admin_call<protocol::RemoveRaftVoterResponse>(
      "removeRaftVoter", kAnyNode, std::move(request),
      [](const auto& response) { return outcome_of(response); });
}

AdminCall<protocol::ApiVersionsResponse> describe_versions(Target to) {
  using Response = protocol::ApiVersionsResponse;
  return admin_call<Response>(
      "describeFeatures", to, versions_request(),
      [](Response& response) -> Result<Response, Error> { return std::move(response); });
}

AdminCall<FeatureOutcomes> update_features(const std::map<std::string, std::int16_t>& levels,
                                           FeatureChange change, bool validate_only) {
  protocol::UpdateFeaturesRequest request;
  request.validate_only = validate_only;
  for (const auto& [name, level] : levels) {
    auto& update = request.feature_updates.emplace_back();
    update.feature = name;
    update.max_version_level = level;
    update.upgrade_type = static_cast<std::int8_t>(change);
  }
  const auto read = [levels](const auto& response) -> Result<FeatureOutcomes, Error> {
    FeatureOutcomes outcomes;
    for (const auto& [name, level] : levels) outcomes[name] = outcome_of(response);
    for (const auto& result : response.results)
      if (result.error_code != 0) outcomes[result.feature] = outcome_of(result);
    return outcomes;
  };
  return admin_call<protocol::UpdateFeaturesResponse>("updateFeatures", kController, std::move(request),
                                                      read);
}

}  // namespace barnabas::client
