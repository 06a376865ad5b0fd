#include "controller/balance/moves.h"

#include <algorithm>

#include "common/contains.h"
#include "common/strings/joined.h"
#include "controller/managers/partition_change.h"
#include "controller/managers/reassignments.h"

namespace barnabas::controller::balance {

namespace {

NodeIds parse_node_ids(const std::string& text) {
  NodeIds ids;
  for (const std::string& word : split(text, ','))
    ids.push_back(parse_number<std::int32_t>(word).value_or(-1));
  return ids;
}

bool end_move_with(const Situation& now, const Move& move, const NodeIds& replicas,
                   MetadataRecords& records) {
  const ClusterView view = now.view();
  PartitionChange change = change_of(view, *now.image->topic(move.topic_id), move.name.partition);
  const PartitionImage& partition = *change.partition;
  const NodeIds dropped = all_but(partition.replicas, replicas);
  change.target_isr = all_but(partition.isr, dropped);
  const auto has_records = [&](std::int32_t id) {
    return contains(partition.isr, id) || contains(partition.elr, id) ||
           contains(partition.last_known_elr, id);
  };
  // An eligible replica has all committed records, too.
  const auto eligible = std::ranges::count_if(all_but(partition.elr, dropped), change.is_acceptable_leader);
  const bool has_enough = std::ssize(change.target_isr) + eligible >=
                          std::min<std::int64_t>(change.min_isr, std::ssize(replicas));
  if (std::ranges::none_of(change.target_isr, change.is_acceptable_leader) ||
      (!has_enough && std::ranges::any_of(dropped, has_records)))
    return false;
  change.assignment = PartitionChange::Assignment{replicas, {}, {}};
  if (auto record = change.build()) records.emplace_back(std::move(*record));
  return true;
}

// Names the directories of the replicas that begin empty. Returns whether there are any.
bool assign_planned(const Situation& now, const Move& move, protocol::PartitionChangeRecord& change) {
  const PartitionImage& partition = *now.partition_of(move);
  const NodeIds& replicas = change.replicas ? *change.replicas : partition.replicas;
  std::vector<Uuid> directories = change.directories.value_or(partition.directories);
  bool has_any = false;
  for (std::size_t at = 0; at < std::min(replicas.size(), directories.size()); ++at) {
    const std::int32_t id = replicas[at];
    if (!move.directories.contains(id) || (contains(move.from, id) && !now.has_failed(id, partition)))
      continue;
    directories[at] = move.directories.at(id);
    has_any = true;
  }
  if (has_any) change.directories = std::move(directories);
  return has_any;
}

// Whether the directory can take the broker's copy now.
bool can_receive(const Situation& now, const PartitionImage& partition, std::int32_t broker,
                 const Uuid& directory) {
  if (now.is_full(broker, directory) || !contains(now.image->broker(broker)->directories, directory))
    return false;
  return !now.has_failed(broker, partition) || can_do_without(partition, broker);
}

}  // namespace

std::vector<Move> running_moves(const Situation& now) {
  std::vector<Move> moves;
  const std::vector<PlannedDirectory> directories = planned_directories(*now.image);
  const auto notes = now.image->configs({kNoteType, kMoveNotes});
  for (const auto& [key, value] : *notes) {
    const std::vector<std::string> words = split(concat(key, " ", value), ' ');
    if (words.size() < 4) continue;
    const auto topic = now.image->topic(Uuid::parse(words[0]).value_or(Uuid()));
    if (!topic) continue;
    Move move{{topic->name, parse_number<std::int32_t>(words[1]).value_or(-1)},
              topic->id,
              parse_node_ids(words[2]),
              parse_node_ids(words[3])};
    for (const PlannedDirectory& one : directories)
      if (one.topic_id == topic->id && one.partition == move.name.partition)
        move.directories[one.broker] = one.directory;
    const PartitionImage* partition = now.partition_of(move);
    if (partition == nullptr || final_replicas(*partition) != move.to) continue;
    const auto changes_directory = [&move](std::int32_t id) { return move.directories.contains(id); };
    if (is_moving(*partition)
            ? std::ranges::is_permutation(all_but(partition->replicas, partition->adding_replicas), move.from)
            : std::ranges::any_of(receivers_of(move, *partition), changes_directory))
      moves.push_back(std::move(move));
  }
  return moves;
}

std::vector<Move> moves_blocked_by_removal(const Situation& now, const std::vector<Move>& running) {
  NodeIds dead;
  for (const Intent& intent : now.intents)
    if (intent.change == Change::kRemove && !now.image->broker_active(intent.node))
      dead.push_back(intent.node);
  std::vector<Move> moves;
  if (dead.empty()) return moves;
  now.for_each_partition([&](const TopicImage& topic, std::int32_t number, const PartitionImage& partition) {
    if (!is_moving(partition)) return;
    Move move{{topic.name, number},
              topic.id,
              all_but(partition.replicas, partition.adding_replicas),
              final_replicas(partition)};
    if (all_but(move.to, dead) != move.to && std::ranges::count(running, move.name, &Move::name) == 0)
      moves.push_back(std::move(move));
  });
  return moves;
}

void note_moves(const Situation& now, const std::vector<Move>& running, MetadataRecords& records) {
  std::map<std::string, std::optional<std::string>> moves, directories;
  for (const Move& move : running) {
    moves[concat(move.topic_id, " ", move.name.partition)] = concat(joined(move.from), " ", joined(move.to));
    for (const auto& [broker, directory] : move.directories)
      if (contains(move.from, broker))
        directories[PlannedDirectory{move.topic_id, move.name.partition, broker, directory}.key()] =
            directory.to_string();
  }
  for (const auto& [name, wanted] : {std::pair(kMoveNotes, &moves), {kDirectoryNotes, &directories}}) {
    const auto notes = now.image->configs({kNoteType, name});
    for (const auto& [key, value] : *notes) wanted->try_emplace(key);
    for (const auto& [key, value] : *wanted) put_note(*now.image, name, key, value, records);
  }
}

MoveStart start_move(const Situation& now, const Move& move, MetadataRecords& records) {
  const PartitionImage* partition = now.partition_of(move);
  if (partition == nullptr || is_moving(*partition) || partition->replicas != move.from ||
      !partition->has_leader())
    return MoveStart::kIsOutdated;
  const NodeIds receivers = receivers_of(move, *partition);
  if (const NodeIds unusable = all_but(receivers, now.usable); !unusable.empty())
    return now.is_restarting(unusable.front()) ? MoveStart::kMustWait : MoveStart::kIsOutdated;
  for (const std::int32_t id : receivers)
    if (move.directories.contains(id) && !can_receive(now, *partition, id, move.directories.at(id)))
      return MoveStart::kIsOutdated;
  protocol::PartitionChangeRecord change;
  change.topic_id = move.topic_id;
  change.partition_id = move.name.partition;
  if (move.to != move.from) {
    // Replicas may stay on cordoned brokers, and on leaving ones if only a part can be repaired.
    const ReassignmentManager reassignments(now.settings, [](std::int32_t) { return false; });
    ReassignPartitionsCommand command;
    command.partitions.push_back({move.name.topic, move.name.partition, move.to});
    auto decision = reassignments.alter(*now.image, command);
    if (decision.records.empty()) return MoveStart::kIsOutdated;
    change = std::get<protocol::PartitionChangeRecord>(std::move(decision.records.front()));
  }
  const bool runs = !receivers.empty() || change.removing_replicas;
  if (assign_planned(now, move, change) || move.to != move.from) records.emplace_back(std::move(change));
  return runs ? MoveStart::kRuns : MoveStart::kIsDone;
}

bool has_copied(const Situation& now, const Move& move) {
  const PartitionImage& partition = *now.partition_of(move);
  const auto is_awaited = [&](std::int32_t id) {
    return !contains(move.from, id) || (now.image->broker_active(id) && !now.has_failed(id, partition) &&
                                        !now.is_full(id, partition.directory_of(id)));
  };
  return is_moving(partition) && std::ranges::none_of(all_but(move.to, partition.isr), is_awaited);
}

bool has_lost_target(const Situation& now, const Move& move, std::int64_t now_ms) {
  const PartitionImage& partition = *now.partition_of(move);
  const auto is_gone = [&now](std::int32_t id) {
    return now.intends(Change::kRemove, id) || (!now.image->broker_active(id) && !now.is_restarting(id));
  };
  const auto cannot_copy = [&](std::int32_t id) {
    if (!now.image->broker_active(id)) return is_gone(id);
    const Uuid directory = final_directory(move, partition, id);
    return now.has_failed(id, partition) ||
           (move.directories.contains(id) && !contains(now.image->broker(id)->directories, directory)) ||
           (now.is_full(id, directory) && now_ms - now.full.at(id).since_ms >= kRestartMs);
  };
  return std::ranges::any_of(partition.adding_replicas, is_gone) ||
         std::ranges::any_of(receivers_of(move, partition), cannot_copy);
}

bool revert_move(const Situation& now, const Move& move, MetadataRecords& records) {
  // A change of directories ends with its notes.
  return !is_moving(*now.partition_of(move)) || end_move_with(now, move, move.from, records);
}

bool complete_move(const Situation& now, const Move& move, MetadataRecords& records) {
  const PartitionImage& partition = *now.partition_of(move);
  return has_copied(now, move) &&
         all_but(partition.isr, partition.removing_replicas).size() >=
             all_but(partition.isr, partition.adding_replicas).size() &&
         !last_complete_replica(partition, partition.isr, move.to) &&
         end_move_with(now, move, move.to, records);
}

bool divert_move(const Situation& now, const Move& move, MetadataRecords& records) {
  const PartitionImage& partition = *now.partition_of(move);
  if (!has_copied(now, move) || partition.adding_replicas.empty()) return false;
  const auto is_in_sync = [&partition](std::int32_t id) { return contains(partition.isr, id); };
  const auto kept = std::ranges::find_if(partition.removing_replicas, is_in_sync);
  NodeIds replicas = move.to;
  const auto dropped = std::ranges::find_if(replicas, [&](std::int32_t id) {
    return !is_in_sync(id) && (now.is_full(id, partition.directory_of(id)) || now.has_failed(id, partition));
  });
  if (kept == partition.removing_replicas.end() || dropped == replicas.end()) return false;
  *dropped = *kept;
  return end_move_with(now, move, replicas, records);
}

}  // namespace barnabas::controller::balance
