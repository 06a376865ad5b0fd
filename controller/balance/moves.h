// The balancer's own reassignments and changes of directories. A note for each tells them from those of
// users.
#pragma once

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

inline constexpr const char* kMoveNotes = "barnabas.moves";

// Leaves out the moves that have ended, or that a user has replaced or cancelled.
std::vector<Move> running_moves(const Situation& now);
// The other reassignments, as far as they wait for a node that is down and being removed.
std::vector<Move> moves_blocked_by_removal(const Situation& now, const std::vector<Move>& running);
// Makes the notes list exactly these moves.
void note_moves(const Situation& now, const std::vector<Move>& running, MetadataRecords& records);

enum class MoveStart : std::uint8_t { kRuns, kIsDone, kMustWait, kIsOutdated };
MoveStart start_move(const Situation& now, const Move& move, MetadataRecords& records);
// Whether a copy of a running move is on a broker that stays down or is being removed, or in a directory that
// has failed or stays full.
bool has_lost_target(const Situation& now, const Move& move, std::int64_t now_ms);
// Whether the reassignment lacks nothing but old replicas that cannot catch up.
bool has_copied(const Situation& now, const Move& move);
// These three end a running move, unless that would drop replicas that the partition needs.
bool revert_move(const Situation& now, const Move& move, MetadataRecords& records);
// For a move that waits only for old replicas that cannot catch up.
bool complete_move(const Situation& now, const Move& move, MetadataRecords& records);
// If complete_move() cannot spare the replica that should leave, this drops one on a full or failed disk.
bool divert_move(const Situation& now, const Move& move, MetadataRecords& records);

}  // namespace barnabas::controller::balance
