// Works through a plan, a few moves at a time.
#pragma once

#include <list>

#include "controller/balance/planning.h"

namespace barnabas::controller::balance {

// Only the running moves are in the metadata; the next controller plans the others again. Times are
// monotonic. Used on the controller's thread.
class Mover {
 public:
  // `is_requested`: a user has asked for the plan, and knows which brokers are down.
  void adopt(const Situation& now, PlannedMoves planned, bool is_requested, std::int64_t now_ms);
  // Drops the moves that have not started, and asks for a new plan.
  void discard();
  // The cluster has changed, so an intent that waits may get moves now.
  void retry_soon() { next_plan_ms_ = 0; }
  bool needs_plan(std::int64_t now_ms) const;
  // Whether the last plan has left nothing for a later one.
  bool has_whole_plan() const { return is_whole_; }
  bool is_copying() const { return running_ > 0; }
  // When a move has last ended. Older sizes would mislead a plan.
  std::int64_t ended_ms() const { return ended_ms_; }

  // Ends and starts moves, with their notes and throttles. Call discard() if the records are not written.
  MetadataRecords advance(const Situation& now, std::int64_t now_ms);
  // Sets the moves and the bytes that are left, and the obstacle.
  ChangeStatus progress(const Situation& now, const Intent& intent, std::int64_t now_ms) const;

 private:
  void start_waiting(const Situation& now, std::vector<Move>& running, MetadataRecords& records);
  std::string stall(const Situation& now, const Move& move, std::int64_t now_ms) const;

  std::list<Move> waiting_;
  std::map<std::string, std::string> unplaced_;  // see PlannedMoves
  bool is_whole_ = false;
  bool is_discarded_ = true;
  std::int64_t next_plan_ms_ = 0;
  std::size_t running_ = 0;
  std::int64_t ended_ms_ = 0;
  std::int64_t fewest_bytes_ = 0;  // that the running moves have had left
  std::int64_t progress_ms_ = 0;   // when that number fell, or a move began or ended
};

}  // namespace barnabas::controller::balance
