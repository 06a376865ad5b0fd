#include "client/admin/health.h"

#include "common/strings/text.h"

namespace barnabas::client {

ClusterHealth health_of(const protocol::DescribeClusterResponse& cluster, const std::vector<Topic>& topics) {
  ClusterHealth health;
  for (const auto& broker : cluster.brokers) {
    health.all_nodes.insert(broker.broker_id);
    if (broker.is_fenced) health.nodes_down.insert(broker.broker_id);
  }
  for (const Topic& topic : topics) {
    for (const Partition& partition : topic.partitions) {
      const auto name = [&] { return concat("kafka/", topic.name, "/", partition.index); };
      if (partition.leader < 0) health.leaderless.push_back(name());
      if (partition.isr.size() < partition.replicas.size()) health.under_replicated.push_back(name());
    }
  }
  if (!health.leaderless.empty()) health.reasons.emplace_back("leaderless_partitions");
  if (!health.nodes_down.empty()) health.reasons.emplace_back("nodes_down");
  if (!health.under_replicated.empty()) health.reasons.emplace_back("under_replicated_partitions");
  return health;
}

}  // namespace barnabas::client
