// SIGINT and SIGTERM in tools that run until they are stopped.
#pragma once

#include <chrono>

namespace barnabas::tools {

// Lets a signal end the program also as process 1 of a container, for which Linux has no default action.
void end_at_stop_signals();
// From now on, the first signal only sets stop_signal() and interrupts system calls. A second one ends the
// program.
void catch_stop_signals();
// The signal that has arrived; 0 without one.
int stop_signal();
// The exit code of a program that a signal has ended; 0 without one.
int stop_code();
// True two seconds after the signal, or after `since` if that is later. Until then a tool may wait to deliver
// its records, commit its offsets and leave its group. Any thread.
bool stop_is_overdue(std::chrono::steady_clock::time_point since = {});

}  // namespace barnabas::tools
