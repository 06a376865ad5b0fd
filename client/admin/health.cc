#include "client/admin/health.h"

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::client {

SilentVoters silent_voters(const protocol::DescribeQuorumResponse::PartitionData& quorum) {
  constexpr std::int64_t kMaxVoterSilenceMs = 10'000;
  const auto& voters = quorum.current_voters;
  const auto leader =
      std::ranges::find(voters, quorum.leader_id, [](const auto& one) { return one.replica_id; });
  SilentVoters silent;
  if (leader == voters.end() || leader->last_fetch_timestamp < 0) return silent;
  for (const auto& voter : voters) {
    const std::int64_t silent_ms = leader->last_fetch_timestamp - voter.last_fetch_timestamp;
    if (silent_ms >= kMaxVoterSilenceMs)
      silent[voter.replica_id] = voter.last_fetch_timestamp < 0 ? -1 : silent_ms;
  }
  return silent;
}

ClusterHealth health_of(const protocol::DescribeClusterResponse& cluster, const std::vector<Topic>& topics,
                        const SilentVoters& silent) {
  ClusterHealth health;
  for (const auto& broker : cluster.brokers) {
    health.all_nodes.insert(broker.broker_id);
    if (broker.is_fenced) health.nodes_down.insert(broker.broker_id);
  }
  bool has_lost_node = !health.nodes_down.empty();
  for (const auto& [voter, silent_ms] : silent) {
    if (!health.all_nodes.insert(voter).second) continue;  // a broker is down only if it is fenced
    health.nodes_down.insert(voter);
    // A voter that has not fetched yet may be started only once the others are healthy.
    has_lost_node = has_lost_node || silent_ms >= 0;
  }
  for (const Topic& topic : topics) {
    for (const Partition& partition : topic.partitions) {
      const auto name = [&] { return concat("kafka/", topic.name, "/", partition.index); };
      if (partition.leader < 0) health.leaderless.push_back(name());
      if (partition.isr.size() < partition.replicas.size()) health.under_replicated.push_back(name());
    }
  }
  if (!health.leaderless.empty()) health.reasons.emplace_back("leaderless_partitions");
  if (has_lost_node) health.reasons.emplace_back("nodes_down");
  if (!health.under_replicated.empty()) health.reasons.emplace_back("under_replicated_partitions");
  return health;
}

}  // namespace barnabas::client
