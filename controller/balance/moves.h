// The balancer's own reassignments. A note for each tells them from those of users.
#pragma once

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

inline constexpr const char* kMoveNotes = "barnabas.moves";

// Leaves out the moves that have ended, or that a user has replaced or cancelled.
std::vector<Move> running_moves(const Situation& now);
// Makes the notes list exactly these moves.
void note_moves(const Situation& now, const std::vector<Move>& running, MetadataRecords& records);

enum class MoveStart : std::uint8_t { kRuns, kIsDone, kMustWait, kIsOutdated };
MoveStart start_move(const Situation& now, const Move& move, MetadataRecords& records);
// Whether a new replica of a running move is on a broker that stays down or is being removed.
bool has_lost_target(const Situation& now, const Move& move);
// These two end a running move, unless that would drop replicas that the partition needs.
bool revert_move(const Situation& now, const Move& move, MetadataRecords& records);
// For a move that waits only for old replicas on brokers that are down.
bool complete_move(const Situation& now, const Move& move, MetadataRecords& records);
// Empty unless the move waits for a broker or a leader.
std::string obstacle_of(const Situation& now, const Move& move);

}  // namespace barnabas::controller::balance
