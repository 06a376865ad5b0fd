// Replaces a function of the C library in the whole program, also for the calls in shared libraries.
#pragma once

#include <ctime>

#include "node/simulation/system/dice.h"

// The definition has another name in C++, so it does not clash with the declarations of the library.
#define REPLACE(Result, name, ...)                    \
  Result replaced_##name(__VA_ARGS__) __asm__(#name); \
  Result replaced_##name(__VA_ARGS__)

namespace barnabas::node::simulation {

inline constexpr Time kUptime = 1000s;  // what the monotonic clock shows at the start of a round

inline Time time_of(const timespec& time) {
  return std::chrono::seconds(time.tv_sec) + Time(time.tv_nsec);
}

}  // namespace barnabas::node::simulation
