// The nodes of a cluster, its quorum and its features.
#pragma once

#include <map>
#include <string>

#include "client/admin/admin.h"
#include "common/uuid.h"
#include "protocol/messages/add_raft_voter_request.h"
#include "protocol/messages/api_versions_response.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"
#include "protocol/messages/describe_quorum_response.h"

namespace barnabas::client {

// The brokers that are not fenced, and the cluster's id.
AdminCall<ClusterNodes> find_brokers();

struct ClusterQuestion {
  bool of_controllers = false;   // instead of brokers (KIP-919)
  bool with_fenced = false;      // fails with kUnsupportedVersion before Kafka 4.0 (KIP-1073)
  bool with_operations = false;  // what this client may do with the cluster
  // Only Barnabas knows these two; see broker/observations.h.
  bool with_observations = false;
  std::int64_t steps_within_ms = 0;
};
protocol::DescribeClusterRequest cluster_request(const ClusterQuestion& question);
AdminCall<protocol::DescribeClusterResponse> describe_cluster(const ClusterQuestion& question,
                                                              Target to = kAnyNode);
ClusterNodes nodes_in(const protocol::DescribeClusterResponse& response);

AdminCall<void> unregister_broker(std::int32_t id);
AdminCall<void> unregister_controller(std::int32_t id);

// The response has exactly one topic with one partition.
AdminCall<protocol::DescribeQuorumResponse> describe_quorum();

using VoterListener = protocol::AddRaftVoterRequest::Listener;
AdminCall<void> add_voter(std::int32_t id, Uuid directory, std::vector<VoterListener> listeners);
AdminCall<void> remove_voter(std::int32_t id, Uuid directory);

// The versions of requests and the levels of features that a node knows. Error codes are for the caller.
AdminCall<protocol::ApiVersionsResponse> describe_versions(Target to = kAnyNode);

enum class FeatureChange : std::int8_t { kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3 };
using FeatureOutcomes = std::map<std::string, Result<void, Error>>;
// Has an outcome for each feature.
AdminCall<FeatureOutcomes> update_features(const std::map<std::string, std::int16_t>& levels,
                                           FeatureChange change, bool validate_only);

}  // namespace barnabas::client
