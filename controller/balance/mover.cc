#include "controller/balance/mover.h"

#include <algorithm>
#include <iterator>

#include "common/logging.h"
#include "common/strings/text.h"
#include "controller/balance/moves.h"
#include "controller/balance/obstacles.h"
#include "controller/balance/throttles.h"

namespace barnabas::controller::balance {

namespace {

const Logger mover_logger("controller.Balancer");

constexpr std::size_t kMaxRunningMoves = 50;
// Moves that copy nothing end at once.
constexpr std::size_t kMaxMovesPerStep = 1'000;
constexpr std::int64_t kPlanAgainMs = 2'000;  // plus 1 ms for each partition
constexpr std::int64_t kStallMs = 30'000;
constexpr std::int64_t kStallWithoutSizesMs = 600'000;

}  // namespace

void Mover::adopt(const Situation& now, PlannedMoves planned, bool is_requested, std::int64_t now_ms) {
  waiting_.assign(std::make_move_iterator(planned.moves.begin()),
                  std::make_move_iterator(planned.moves.end()));
  unplaced_ = std::move(planned.unplaced);
  const auto restarts = [&now](const auto& down) {
    return now.is_restarting(down.first) && !now.intends(Change::kRestore, down.first);
  };
  is_whole_ = running_moves(now).empty() && (is_requested || std::ranges::none_of(now.down_ms, restarts));
  is_discarded_ = false;
  next_plan_ms_ = now_ms + kPlanAgainMs + static_cast<std::int64_t>(now.image->partition_count());
}

void Mover::discard() {
  waiting_.clear();
  unplaced_.clear();
  is_whole_ = false;
  is_discarded_ = true;
}

bool Mover::needs_plan(std::int64_t now_ms) const {
  // Moves that are stuck must not hold up the others.
  const bool is_idle = running_ == 0 || now_ms - progress_ms_ > kStallMs;
  return is_discarded_ || (waiting_.empty() && is_idle && now_ms >= next_plan_ms_);
}

void Mover::start_waiting(const Situation& now, std::vector<Move>& running, MetadataRecords& records) {
  auto move = waiting_.begin();
  while (move != waiting_.end() && running.size() < kMaxRunningMoves && records.size() < kMaxMovesPerStep) {
    const MoveStart start = start_move(now, *move, records);
    if (start == MoveStart::kMustWait) return;  // Later moves may depend on this one.
    if (start == MoveStart::kRuns) running.push_back(*move);
    if (start == MoveStart::kIsOutdated) is_whole_ = false;
    move = waiting_.erase(move);
  }
}

MetadataRecords Mover::advance(const Situation& now, std::int64_t now_ms) {
  MetadataRecords records;
  std::vector<Move> running;
  std::vector<Move> own = running_moves(now);
  for (const Move& move : moves_blocked_by_removal(now, own))
    if (!complete_move(now, move, records) && (has_copied(now, move) || has_lost_target(now, move, now_ms)) &&
        revert_move(now, move, records))
      mover_logger.warn("The reassignment of ", move.name,
                        " is canceled, because it cannot end and holds up a removal");
  for (Move& move : own) {
    if (has_lost_target(now, move, now_ms) && revert_move(now, move, records)) {
      is_whole_ = false;
    } else if (complete_move(now, move, records)) {
      // Its change of a directory may go on.
      if (!receivers_of(move, *now.partition_of(move)).empty()) running.push_back(std::move(move));
    } else if (divert_move(now, move, records)) {
      is_whole_ = false;
    } else {
      running.push_back(std::move(move));
    }
  }
  if (running.size() < running_) ended_ms_ = now_ms;
  start_waiting(now, running, records);
  note_moves(now, running, records);
  throttle_moves(now, running, records);
  std::int64_t bytes = 0;
  for (const Move& move : running) bytes += now.survey.bytes_left(move, *now.partition_of(move));
  if (!records.empty() || running.size() != running_ || bytes < fewest_bytes_ ||
      (fewest_bytes_ == 0 && bytes > 0)) {
    fewest_bytes_ = bytes;
    progress_ms_ = now_ms;
  }
  if (running.empty() && running_ > 0) retry_soon();
  running_ = running.size();
  return records;
}

std::string Mover::stall(const Situation& now, const Move& move, std::int64_t now_ms) const {
  const PartitionImage& partition = *now.partition_of(move);
  const auto is_measured = [&now](std::int32_t id) { return now.survey.usage_of(id) != nullptr; };
  const bool has_sizes =
      is_measured(partition.leader) && std::ranges::all_of(receivers_of(move, partition), is_measured);
  // Only a new survey can show progress.
  const bool is_stalled = has_sizes ? now.survey.is_since(progress_ms_ + kStallMs)
                                    : now_ms - progress_ms_ >= kStallWithoutSizesMs;
  return running_ > 0 && is_stalled ? cause_of_stall(now, move) : "";
}

ChangeStatus Mover::progress(const Situation& now, const Intent& intent, std::int64_t now_ms) const {
  ChangeStatus status;
  for (const Move& move : running_moves(now)) {
    if (!intent.concerns(move)) continue;
    ++status.moves_left;
    status.bytes_left += now.survey.bytes_left(move, *now.partition_of(move));
    if (status.obstacle.empty()) status.obstacle = obstacle_of(now, move);
    if (status.obstacle.empty()) status.obstacle = stall(now, move, now_ms);
  }
  for (const Move& move : waiting_) {
    if (!intent.concerns(move)) continue;
    if (++status.moves_left == 1) status.obstacle = obstacle_of(now, move);
    status.bytes_left += move.bytes;
  }
  if (const auto found = unplaced_.find(intent.key()); found != unplaced_.end() && status.moves_left == 0)
    status.obstacle = found->second;
  return status;
}

}  // namespace barnabas::controller::balance
