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
  const bool has_enough =
      std::ssize(change.target_isr) >= std::min<std::int64_t>(change.min_isr, std::ssize(replicas));
  if (std::ranges::none_of(change.target_isr, change.is_acceptable_leader) ||
      (!has_enough && std::ranges::any_of(dropped, has_records)))
    return false;
  change.assignment = PartitionChange::Assignment{replicas, {}, {}};
  if (auto record = change.build()) records.emplace_back(std::move(*record));
  return true;
}

}  // namespace

std::vector<Move> running_moves(const Situation& now) {
  std::vector<Move> moves;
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
    const PartitionImage* partition = now.partition_of(move);
    if (partition != nullptr && is_moving(*partition) && final_replicas(*partition) == move.to &&
        std::ranges::is_permutation(all_but(partition->replicas, partition->adding_replicas), move.from))
      moves.push_back(std::move(move));
  }
  return moves;
}

void note_moves(const Situation& now, const std::vector<Move>& running, MetadataRecords& records) {
  std::map<std::string, std::optional<std::string>> wanted;
  const auto notes = now.image->configs({kNoteType, kMoveNotes});
  for (const auto& [key, value] : *notes) wanted[key] = std::nullopt;
  for (const Move& move : running)
    wanted[concat(move.topic_id, " ", move.name.partition)] = concat(joined(move.from), " ", joined(move.to));
  for (const auto& [key, value] : wanted) put_note(*now.image, kMoveNotes, key, value, records);
}

MoveStart start_move(const Situation& now, const Move& move, MetadataRecords& records) {
  const PartitionImage* partition = now.partition_of(move);
  if (partition == nullptr || is_moving(*partition) || partition->replicas != move.from ||
      !partition->has_leader())
    return MoveStart::kIsOutdated;
  if (const NodeIds unusable = all_but(all_but(move.to, move.from), now.usable); !unusable.empty())
    return now.is_restarting(unusable.front()) ? MoveStart::kMustWait : MoveStart::kIsOutdated;
  // Replicas may stay on cordoned brokers, and on leaving ones if only a part can be repaired.
  const ReassignmentManager reassignments(now.settings, [](std::int32_t) { return false; });
  ReassignPartitionsCommand command;
  command.partitions.push_back({move.name.topic, move.name.partition, move.to});
  auto decision = reassignments.alter(*now.image, command);
  if (decision.records.empty()) return MoveStart::kIsOutdated;
  records.push_back(std::move(decision.records.front()));
  const auto& change = std::get<protocol::PartitionChangeRecord>(records.back());
  return change.adding_replicas || change.removing_replicas ? MoveStart::kRuns : MoveStart::kIsDone;
}

bool has_lost_target(const Situation& now, const Move& move) {
  return std::ranges::any_of(now.partition_of(move)->adding_replicas, [&now](std::int32_t id) {
    return now.intends(Change::kRemove, id) || (!now.image->broker_active(id) && !now.is_restarting(id));
  });
}

bool revert_move(const Situation& now, const Move& move, MetadataRecords& records) {
  return end_move_with(now, move, move.from, records);
}

bool complete_move(const Situation& now, const Move& move, MetadataRecords& records) {
  const PartitionImage& partition = *now.partition_of(move);
  const auto is_awaited = [&](std::int32_t id) {
    return now.image->broker_active(id) || !contains(move.from, id);
  };
  if (std::ranges::any_of(all_but(move.to, partition.isr), is_awaited)) return false;
  if (all_but(partition.isr, partition.removing_replicas).size() <
      all_but(partition.isr, partition.adding_replicas).size())
    return false;
  return end_move_with(now, move, move.to, records);
}

std::string obstacle_of(const Situation& now, const Move& move) {
  const PartitionImage* partition = now.partition_of(move);
  if (partition == nullptr) return {};
  if (!partition->has_leader()) return "A partition has no leader. Start a broker that has its records.";
  const NodeIds copying = all_but(all_but(move.to, move.from), partition->isr);
  for (const std::int32_t id : copying.empty() ? move.to : copying)
    if (!now.image->broker_active(id)) return concat("It waits for broker ", id, ", which is down.");
  return {};
}

}  // namespace barnabas::controller::balance
