// Whether all brokers and replicas of a cluster work, in the words of Redpanda's health overview.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/admin/topics.h"
#include "protocol/messages/describe_cluster_response.h"
#include "protocol/messages/describe_quorum_response.h"

namespace barnabas::client {

struct ClusterHealth {
  std::set<std::int32_t> all_nodes, nodes_down;
  std::vector<std::string> leaderless, under_replicated;  // "kafka/TOPIC/PARTITION"
  std::vector<std::string> reasons;                       // none for a healthy cluster
};

// The voters that have not fetched from their leader for 10 s, with that time in milliseconds. It is -1 if
// they have not fetched since the election.
using SilentVoters = std::map<std::int32_t, std::int64_t>;
SilentVoters silent_voters(const protocol::DescribeQuorumResponse::PartitionData& quorum);

// `cluster` includes the fenced brokers.
ClusterHealth health_of(const protocol::DescribeClusterResponse& cluster, const std::vector<Topic>& topics,
                        const SilentVoters& silent = {});

}  // namespace barnabas::client
