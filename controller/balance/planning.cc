#include "controller/balance/planning.h"

#include <algorithm>

#include "common/contains.h"
#include "common/strings/text.h"
#include "controller/balance/moves.h"
#include "controller/managers/partition_change.h"
#include "controller/planner/planner.h"

namespace barnabas::controller::balance {

namespace {

// The directories of each broker that reports them, in the order of the planner's disks.
using DiskIds = std::map<std::int32_t, std::vector<Uuid>>;

void add_disks(const Situation& now, const BrokerRegistration& registration, planner::Broker& broker,
               DiskIds& ids) {
  const DiskUsage* usage = now.survey.usage_of(broker.id);
  if (usage == nullptr) return;
  for (const DirectorySpace& directory : usage->directories) {
    if (!contains(registration.directories, directory.id)) continue;
    ids[broker.id].push_back(directory.id);
    broker.disks.push_back({directory.total_bytes, directory.free_bytes, directory.is_cordoned});
  }
  // Beside a failed directory, a broker begins no such move.
  broker.moves_between_disks = broker.disks.size() > 1 && broker.disks.size() == usage->directories.size() &&
                               !usage->has_failed_directory;
  // Below metadata.version 3.7-IV2, the controller knows no directories.
  if (broker.disks.empty()) broker.disks.push_back({usage->total_bytes, usage->free_bytes});
}

std::vector<planner::Broker> brokers_to_plan(const Situation& now, DiskIds& ids) {
  std::vector<planner::Broker> brokers;
  for (const auto& [id, registration] : now.image->brokers()) {
    planner::Broker& broker = brokers.emplace_back();
    broker.id = id;
    broker.rack = registration->rack.value_or("");
    if (!contains(now.usable, id)) broker.standing = planner::Standing::kResting;
    if (now.intends(Change::kRemove, id) || now.intends(Change::kRestore, id))
      broker.standing = planner::Standing::kLeaving;
    add_disks(now, *registration, broker, ids);
  }
  return brokers;
}

planner::DiskIndex disk_index(const DiskIds& ids, std::int32_t broker, const Uuid& directory) {
  const auto own = ids.find(broker);
  if (own == ids.end() || !contains(own->second, directory)) return planner::kUnknownDisk;
  return static_cast<planner::DiskIndex>(std::ranges::find(own->second, directory) - own->second.begin());
}

planner::DiskIndex disk_of_replica(const Situation& now, const DiskIds& ids, std::int32_t broker,
                                   const PartitionImage& partition) {
  if (!now.has_failed(broker, partition)) return disk_index(ids, broker, partition.directory_of(broker));
  // An empty replica must not take the place of one that has committed records when its disk returns.
  return ids.contains(broker) && can_do_without(partition, broker) ? planner::kFailedDisk
                                                                   : planner::kFailedForGood;
}

// The planner sees a running move at its target, so it also needs the free space after that move.
void anticipate_move(const Survey& survey, const Move& move, const PartitionImage& partition,
                     const DiskIds& ids, std::vector<planner::Broker>& brokers) {
  for (planner::Broker& broker : brokers) {
    const auto grow = [&](const Uuid& directory, std::int64_t bytes) {
      const planner::DiskIndex at = broker.disks.size() == 1 ? 0 : disk_index(ids, broker.id, directory);
      if (at == planner::kUnknownDisk) return;
      std::int64_t& free_bytes = broker.disks[static_cast<std::size_t>(at)].free_bytes;
      if (free_bytes >= 0) free_bytes = std::max<std::int64_t>(free_bytes - bytes, 0);
    };
    if (!partition.has_replica(broker.id)) continue;
    const Uuid directory = final_directory(move, partition, broker.id);
    if (!contains(move.to, broker.id) || directory != partition.directory_of(broker.id))
      grow(partition.directory_of(broker.id), -survey.bytes_on(broker.id, move.name));
    if (contains(receivers_of(move, partition), broker.id))
      grow(directory, survey.bytes_left_on(broker.id, move, partition));
  }
}

Move move_of(const planner::Move& planned, const planner::Partition& given, const DiskIds& ids,
             const TopicImage& topic, std::int32_t number) {
  Move move{{topic.name, number}, topic.id, given.replicas, planned.replicas, planned.bytes_to_copy};
  for (std::size_t at = 0; at < planned.replicas.size(); ++at) {
    const std::int32_t id = planned.replicas[at];
    if (planned.disks[at] < 0 || !ids.contains(id)) continue;
    if (const auto old = std::ranges::find(given.replicas, id); old != given.replicas.end()) {
      const planner::DiskIndex before = given.disks[static_cast<std::size_t>(old - given.replicas.begin())];
      if (before == planned.disks[at] || before == planner::kUnknownDisk) continue;
    }
    move.directories[id] = ids.at(id)[static_cast<std::size_t>(planned.disks[at])];
  }
  return move;
}

planner::Goal goal_of_intents(const Situation& now) {
  if (now.intends(Change::kRebalance)) return planner::Goal::kBalance;
  return now.intends(Change::kRelieve) ? planner::Goal::kRelieveDisks : planner::Goal::kRepair;
}

std::string unplaced_text(planner::Unplaced::Cause cause, std::size_t wanted) {
  if (cause == planner::Unplaced::Cause::kFailedReplica)
    return "Some replicas on a failed disk find no other place. Replace the disk and restart its broker, or "
           "add a broker.";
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
  DiskIds ids;
  planner::Cluster cluster{brokers_to_plan(now, ids), {}};
  std::map<const PartitionImage*, Move> running;
  for (const Move& move : running_moves(now)) running[now.partition_of(move)] = move;
  std::vector<std::pair<const TopicImage*, std::int32_t>> names;
  std::int32_t topics = 0;
  now.for_each_partition([&](const TopicImage& topic, std::int32_t number, const PartitionImage& partition) {
    if (!names.empty() && names.back().first != &topic) ++topics;
    names.emplace_back(&topic, number);
    planner::Partition& one = cluster.partitions.emplace_back();
    one.topic = topics;
    one.replicas = final_replicas(partition);
    one.bytes = now.survey.bytes_of({topic.name, number}, partition);
    for (const std::int32_t id : one.replicas) one.disks.push_back(disk_of_replica(now, ids, id, partition));
    if (is_moving(partition))  // A user may have reassigned it.
      running.try_emplace(&partition, Move{{topic.name, number},
                                           topic.id,
                                           all_but(partition.replicas, partition.adding_replicas),
                                           one.replicas});
    const auto move = running.find(&partition);
    if (move != running.end()) anticipate_move(now.survey, move->second, partition, ids, cluster.brokers);
    const auto concerns = [&](const Intent& intent) { return intent.concerns(topic.id, one.replicas); };
    one.is_pinned =
        move != running.end() || !partition.has_leader() || std::ranges::none_of(now.intents, concerns);
    one.wanted_replicas = one.is_pinned ? one.replicas.size() : wanted_replicas(now, topic, partition);
  });
  const planner::Plan plan = planner::plan(cluster, goal_of_intents(now));
  PlannedMoves planned;
  planned.crowded = plan.crowded;
  for (const planner::Move& move : plan.moves) {
    const auto [topic, number] = names[move.partition];
    planned.moves.push_back(move_of(move, cluster.partitions[move.partition], ids, *topic, number));
  }
  for (const planner::Unplaced& unplaced : plan.unplaced) {
    const planner::Partition& one = cluster.partitions[unplaced.partition];
    for (const Intent& intent : now.intents)
      if ((unplaced.cause != planner::Unplaced::Cause::kFailedReplica ||
           intent.change == Change::kRebalance) &&
          intent.concerns(names[unplaced.partition].first->id, one.replicas))
        planned.unplaced[intent.key()] = unplaced_text(unplaced.cause, one.wanted_replicas);
  }
  return planned;
}

std::string leaderless_part(const Situation& now, const Intent& intent) {
  std::size_t offline = 0;
  now.for_each_partition([&](const TopicImage& topic, std::int32_t, const PartitionImage& partition) {
    offline += !partition.has_leader() && intent.concerns(topic.id, partition.replicas);
  });
  if (offline == 0) return {};
  return concat(
      "It waits for ", counted(offline, "partition"),
      " without a leader. Start a broker that has the records. If none can start, accept a possible "
      "loss with barnabas leader-election --election-type unclean, or restore or delete the topic.");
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
  if (offline > 0) return leaderless_part(now, intent);
  if (moving > 0)
    return concat("It waits for another reassignment of ", counted(moving, "partition"),
                  ". barnabas reassign-partitions --list shows it.");
  return others > 0 ? concat("It cannot move ", counted(others, "partition"), " yet, and tries again.") : "";
}

}  // namespace barnabas::controller::balance
