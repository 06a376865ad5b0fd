#include "node/test_controls/placement.h"

#include <algorithm>

#include "client/admin/replicas.h"
#include "common/strings/text.h"
#include "coordinators/internal_topics.h"
#include "coordinators/runtime/java_text.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::node {
namespace {

using protocol::ErrorCode;
using services::Outcome;
using services::Partition;
using services::Requester;

constexpr std::chrono::seconds kUntilShown{2};

Outcome<Partition> find_partition(Requester& requester, const TopicPartition& name) {
  const auto found = services::cluster::find_topics(requester, {name.topic});
  if (!found) return unexpected(found.error());
  if (found->empty() || name.partition >= std::ssize(found->front().partitions))
    return services::cluster::not_found(concat("Partition ", name, " does not exist."));
  return found->front().partitions[static_cast<std::size_t>(name.partition)];
}

Outcome<void> reassign(Requester& requester, const TopicPartition& name, const client::Brokers& replicas) {
  auto outcomes = requester.call(client::alter_reassignments({{name, replicas}}));
  return outcomes ? (*outcomes)[name] : unexpected(outcomes.error());
}

// Of one partition, or of all. The callers look at the result in the metadata.
void elect_preferred(Requester& requester, const TopicPartition* only) {
  const auto partitions = only != nullptr ? client::PartitionChoice({*only}) : std::nullopt;
  (void)requester.call(client::elect_leaders(client::Election::kPreferred, partitions));
}

template <class Holds>
Outcome<bool> all_partitions(Requester& requester, Holds holds) {
  const auto topics =
      services::cluster::describe_topics(requester, std::nullopt, services::cluster::Reassignments::kOmitted);
  if (!topics) return unexpected(topics.error());
  return std::ranges::all_of(*topics,
                             [&](const auto& topic) { return std::ranges::all_of(topic.partitions, holds); });
}

}  // namespace

Outcome<void> move_leader(Requester& requester, const TopicPartition& partition, std::int32_t broker) {
  const auto before = find_partition(requester, partition);
  if (!before) return unexpected(before.error());
  std::vector<std::int32_t> replicas = before->replicas;
  if (std::erase(replicas, broker) == 0) replicas.pop_back();
  replicas.insert(replicas.begin(), broker);
  if (auto begun = reassign(requester, partition, replicas); !begun) return begun;
  const auto has_moved = [&](Requester& at) -> Outcome<bool> {
    const auto now = find_partition(at, partition);
    if (!now) return unexpected(now.error());
    return now->leader == broker && now->replicas == replicas;
  };
  while (has_moved(requester) != true) {
    if (!requester.pause())
      return services::cluster::refuse(ErrorCode::kPreferredLeaderNotAvailable,
                                       concat("Node ", broker, " is not in sync for ", partition, " yet."));
    elect_preferred(requester, &partition);
  }
  services::cluster::await_change(requester, kUntilShown, has_moved);
  return {};
}

Outcome<TopicPartition> partition_of(Requester& requester, const client::Coordinator& coordinator) {
  for (;;) {
    const Outcome<client::Node> found = requester.call(client::find_coordinator(coordinator));
    if (found) break;
    if (found.error().kind != services::ClusterError::Kind::kRetriable || !requester.pause())
      return unexpected(found.error());
  }
  const std::string name(coordinator.kind == client::Coordinator::Kind::kGroup ? kGroupMetadataTopic
                                                                               : kTransactionStateTopic);
  const auto topic = services::cluster::topic(requester, name, services::cluster::Reassignments::kOmitted);
  if (!topic) return unexpected(topic.error());
  const auto count = static_cast<std::int32_t>(topic->partitions.size());
  return TopicPartition{name, coordinators::coordinator_partition(coordinator.key, count)};
}

void await_replicas(Requester& requester, const BrokerSet& brokers, bool elects) {
  const auto is_settled = [&](const Partition& partition) {
    return std::ranges::all_of(partition.replicas,
                               [&](std::int32_t id) {
                                 return !brokers.contains(id) || std::ranges::count(partition.isr, id) > 0;
                               }) &&
           (!elects || partition.leader == partition.replicas.front());
  };
  const auto has_settled = [&](Requester& at) { return all_partitions(at, is_settled); };
  while (has_settled(requester) != true) {
    if (!requester.pause()) return;
    if (elects) elect_preferred(requester, nullptr);
  }
  services::cluster::await_change(requester, kUntilShown, has_settled);
}

}  // namespace barnabas::node
