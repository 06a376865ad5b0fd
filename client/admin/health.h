// Whether all brokers and replicas of a cluster work, in the words of Redpanda's health overview.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "client/admin/topics.h"
#include "protocol/messages/describe_cluster_response.h"

namespace barnabas::client {

struct ClusterHealth {
  std::set<std::int32_t> all_nodes, nodes_down;
  std::vector<std::string> leaderless, under_replicated;  // "kafka/TOPIC/PARTITION"
  std::vector<std::string> reasons;                       // none for a healthy cluster
};

// `cluster` includes the fenced brokers.
ClusterHealth health_of(const protocol::DescribeClusterResponse& cluster, const std::vector<Topic>& topics);

}  // namespace barnabas::client
