// Types for requests to a coordinator's core: time and response callbacks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "common/clock.h"

namespace barnabas::coordinators {

// One point in time on both clocks: wall time is stored in records, monotonic time is used for deadlines.
struct Instant {
  std::int64_t wall_ms = 0;
  std::int64_t mono_ms = 0;
  const Clock* clock = nullptr;  // which knows the time that a test has skipped

  // The wall time at which to judge whether stored state has outlived `lifetime_ms`.
  std::int64_t expiry_ms(std::int64_t lifetime_ms) const {
    return wall_ms + (clock != nullptr ? clock->skipped_ms(lifetime_ms) : 0);
  }
};

// The callback for a response. Called once, from any thread, without holding a lock of the coordinator.
template <class Answer>
using Answerer = std::move_only_function<void(Answer&&)>;

// Makes an answerer shareable between callbacks of which only one will call it.
template <class Answer>
std::shared_ptr<Answerer<Answer>> shared(Answerer<Answer> answerer) {
  return std::make_shared<Answerer<Answer>>(std::move(answerer));
}

}  // namespace barnabas::coordinators
