// Test helper: virtual time for objects with deadlines.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

#include "coordinators/runtime/answerer.h"

namespace barnabas::coordinators {

inline constexpr Instant kTestStart{1'700'000'000'000, 5'000};

// Moves `now` forward by `ms`, and stops at each deadline on the way. `next_ms()` returns the next deadline.
// `run_due()` carries out one that is due, and returns false if there is none.
template <class Next, class RunDue>
void pass_time(Instant& now, std::int64_t ms, const Next& next_ms, const RunDue& run_due) {
  const Instant end{now.wall_ms + ms, now.mono_ms + ms};
  for (auto next = next_ms(); next && *next <= end.mono_ms; next = next_ms()) {
    const std::int64_t step = std::max<std::int64_t>(*next - now.mono_ms, 0);
    now = {now.wall_ms + step, now.mono_ms + step};
    if (run_due()) continue;
    // The deadline was moved in the meantime, so the next one is later.
    const auto later = next_ms();
    ASSERT_TRUE(!later || *later > now.mono_ms);
  }
  now = end;
}

}  // namespace barnabas::coordinators
