// Plans large clusters on another thread, because a controller that pauses loses its leadership.
#pragma once

#include <future>

#include "controller/balance/planning.h"

namespace barnabas::controller::balance {

// Used on the controller's thread. One plan is made at a time, and the destructor waits for it. A plan may be
// some seconds old, so each move is checked when it starts.
class BackgroundPlans {
 public:
  // Whether take() would be quick. Otherwise it begins the plan if it can: ask again later.
  bool prepare(const Situation& now, std::int64_t now_ms);
  // Plans on this thread if no plan is prepared.
  PlannedMoves take(const Situation& now);
  // Drops the plans that nobody has taken. Returns whether one is being made.
  bool poll(std::int64_t now_ms);

 private:
  struct Job {
    std::future<PlannedMoves> plan;
    std::int64_t running_ms = 0;  // when it was last seen unfinished
  };

  std::map<std::string, Job> jobs_;  // by the intents and the usable brokers
};

}  // namespace barnabas::controller::balance
