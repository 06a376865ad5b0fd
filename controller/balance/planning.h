// Turns intents into input for the planner, and its plan into moves.
#pragma once

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

inline constexpr std::size_t kInternalReplicas = 3;

struct PlannedMoves {
  std::vector<Move> moves;
  // By the key of an intent: why one of its partitions has found no place.
  std::map<std::string, std::string> unplaced;
  NodeIds crowded;  // the brokers that keep a disk without space
};

// One plan serves all intents.
PlannedMoves plan_moves(const Situation& now);
std::size_t wanted_replicas(const Situation& now, const TopicImage& topic, const PartitionImage& partition);
// Why a removal or a factor without moves has not reached its goal. Empty if it has.
std::string unfinished_part(const Situation& now, const Intent& intent);
// The same, only for partitions without a leader.
std::string leaderless_part(const Situation& now, const Intent& intent);

}  // namespace barnabas::controller::balance
