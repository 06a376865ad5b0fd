// The signals that end the program.
#pragma once

#include <signal.h>

#include <functional>
#include <memory>

namespace barnabas::apps {

// Create it in the main thread before any other thread starts. It blocks SIGTERM, SIGINT and SIGHUP, and a
// thread of its own waits for them, so that no signal handler interrupts other code. SIGHUP is left alone if
// the program was started with it ignored, as by nohup. Lives until the process ends.
class StopSignals {
 public:
  // With `on_hangup`, SIGHUP does not stop the program: it calls this function on the waiting thread, from
  // started() on.
  explicit StopSignals(std::function<void()> on_hangup = {});
  StopSignals(const StopSignals&) = delete;

  // Call after the start: a signal that comes over a second before it ends the process, because an
  // unfinished start cannot be stopped cleanly.
  void started();
  // Call before another start.
  void starts_again();
  // Returns true after the first signal. A second one ends the process immediately.
  bool wait();
  // Lets the current or the next wait() return false. Any thread.
  void interrupt();

 private:
  struct Shared;
  static void take(const sigset_t& signals, Shared& shared);

  const std::shared_ptr<Shared> shared_;
};

}  // namespace barnabas::apps
