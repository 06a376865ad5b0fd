#include "controller/balance/planning.h"

#include <algorithm>

#include "common/contains.h"
#include "common/strings/text.h"
#include "controller/planner/planner.h"

namespace barnabas::controller::balance {

namespace {

std::vector<planner::Broker> brokers_to_plan(const Situation& now) {
  std::vector<planner::Broker> brokers;
  for (const auto& [id, registration] : now.image->brokers()) {
    planner::Broker& broker = brokers.emplace_back();
    broker.id = id;
    broker.rack = registration->rack.value_or("");
    if (!contains(now.usable, id)) broker.standing = planner::Standing::kResting;
    if (now.intends(Change::kRemove, id) || now.intends(Change::kRestore, id))
      broker.standing = planner::Standing::kLeaving;
    if (const DiskUsage* usage = now.survey.usage_of(id)) {
      broker.total_bytes = usage->total_bytes;
      broker.free_bytes = usage->free_bytes;
    }
  }
  return brokers;
}

// The planner sees a running move at its target, so it also needs the free space after that move.
void anticipate_move(const Survey& survey, const TopicPartition& name, const PartitionImage& partition,
                     std::vector<planner::Broker>& brokers) {
  for (planner::Broker& broker : brokers) {
    const bool gains = contains(partition.adding_replicas, broker.id);
    if (broker.free_bytes < 0 || !(gains || contains(partition.removing_replicas, broker.id))) continue;
    const std::int64_t growth =
        (gains ? survey.bytes_of(name, partition) : 0) - survey.bytes_on(broker.id, name);
    broker.free_bytes = std::max<std::int64_t>(broker.free_bytes - growth, 0);
  }
}

planner::Goal goal_of_intents(const Situation& now) {
  if (now.intends(Change::kRebalance)) return planner::Goal::kBalance;
  return now.intends(Change::kRelieve) ? planner::Goal::kRelieveDisks : planner::Goal::kRepair;
}

std::string unplaced_text(planner::Unplaced::Cause cause, std::size_t wanted) {
  if (cause == planner::Unplaced::Cause::kTooLittleSpace)
    return "The brokers have too little free space. Add a broker, or delete records.";
  return concat("Too few brokers can take a partition with ", counted(wanted, "replica"),
                ". Start or add a broker, or lower the replication factor.");
}

}  // namespace

std::size_t wanted_replicas(const Situation& now, const TopicImage& topic, const PartitionImage& partition) {
  std::size_t wanted = partition.replicas.size() - partition.removing_replicas.size();
  for (const Intent& intent : now.intents) {
    if (intent.change == Change::kFactor && intent.subject == topic.id) {
      const auto factor = static_cast<std::size_t>(intent.factor);
      if (!intent.is_automatic) return factor;
      wanted = std::max(wanted, std::min(factor, now.staying_brokers()));
    } else if (intent.change == Change::kRebalance &&
               now.settings.balancer.internal_topics.contains(topic.name)) {
      wanted = std::max(wanted, std::min(kInternalReplicas, now.usable.size()));
    }
  }
  return wanted;
}

PlannedMoves plan_moves(const Situation& now) {
  planner::Cluster cluster{brokers_to_plan(now), {}};
  std::vector<std::pair<const TopicImage*, std::int32_t>> names;
  std::int32_t topics = 0;
  now.for_each_partition([&](const TopicImage& topic, std::int32_t number, const PartitionImage& partition) {
    if (!names.empty() && names.back().first != &topic) ++topics;
    names.emplace_back(&topic, number);
    planner::Partition& one = cluster.partitions.emplace_back();
    one.topic = topics;
    one.replicas = final_replicas(partition);
    one.bytes = now.survey.bytes_of({topic.name, number}, partition);
    if (is_moving(partition)) anticipate_move(now.survey, {topic.name, number}, partition, cluster.brokers);
    const auto concerns = [&](const Intent& intent) { return intent.concerns(topic.id, one.replicas); };
    one.is_pinned =
        is_moving(partition) || !partition.has_leader() || std::ranges::none_of(now.intents, concerns);
    one.wanted_replicas = one.is_pinned ? one.replicas.size() : wanted_replicas(now, topic, partition);
  });
  const planner::Plan plan = planner::plan(cluster, goal_of_intents(now));
  PlannedMoves planned;
  for (const planner::Move& move : plan.moves) {
    const auto [topic, number] = names[move.partition];
    planned.moves.push_back({{topic->name, number},
                             topic->id,
                             cluster.partitions[move.partition].replicas,
                             move.replicas,
                             move.bytes_to_copy});
  }
  for (const planner::Unplaced& unplaced : plan.unplaced) {
    const planner::Partition& one = cluster.partitions[unplaced.partition];
    for (const Intent& intent : now.intents)
      if (!one.is_pinned && intent.concerns(names[unplaced.partition].first->id, one.replicas))
        planned.unplaced[intent.key()] = unplaced_text(unplaced.cause, one.wanted_replicas);
  }
  return planned;
}

std::string unfinished_part(const Situation& now, const Intent& intent) {
  std::size_t offline = 0, moving = 0, others = 0;
  now.for_each_partition([&](const TopicImage& topic, std::int32_t, const PartitionImage& partition) {
    if (!intent.concerns(topic.id, partition.replicas)) return;
    if (intent.change == Change::kFactor &&
        final_replicas(partition).size() == wanted_replicas(now, topic, partition))
      return;
    ++(!partition.has_leader() ? offline : is_moving(partition) ? moving : others);
  });
  if (offline > 0)
    return concat("It waits for ", counted(offline, "partition"),
                  " without a leader. Start a broker that has the records, or restore or delete the topic.");
  if (moving > 0) return concat("It waits for another reassignment of ", counted(moving, "partition"), ".");
  return others > 0 ? concat("It cannot move ", counted(others, "partition"), " yet, and tries again.") : "";
}

}  // namespace barnabas::controller::balance
