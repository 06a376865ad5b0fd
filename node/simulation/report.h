// What a round prints. A program runs one round, and ends with it.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "common/strings/text.h"
#include "node/simulation/system/dice.h"

namespace barnabas::node::simulation {

// With `shows_log`, the logs and the changes of files are printed, too. That does not change the round.
void begin_report(std::string plan, bool shows_log);
bool shows_log();
// With the log, `show` gets the text of a violation before the program ends.
void before_violation(std::function<void(const std::string&)> show);
// For the log alone.
void note_detail(std::string_view text);
// For the list that a failure prints.
void note_step(const std::string& text);
// Counts that the round has reached a mechanism or a goal.
void reach(const std::string& counter);
int times_reached(const std::string& counter);
// By how much the clocks of two hosts may have differed.
inline Time most_clock_error() {
  return times_reached("jump_clock") > 0 ? 40s : 0s;
}

// Prints the counters and the hash.
[[noreturn]] void pass();
// The place for a breakpoint. README.md lists the invariants.
[[noreturn]] void violate(std::string_view invariant, const std::string& text);

}  // namespace barnabas::node::simulation
