// Keeps a consumer in its group while the tool's thread is blocked, for example by a slow reader of its
// output.
#pragma once

#include <exception>
#include <functional>
#include <thread>

#include "common/mutex.h"

namespace barnabas::tools {

// Owns a thread that calls a function at once and then every 50 ms, until this object is destroyed.
class Heartbeats {
 public:
  // `beat` sends a heartbeat if one is due. Timeouts are ignored; any other exception ends the calls.
  explicit Heartbeats(std::function<void()> beat);
  ~Heartbeats();
  Heartbeats(const Heartbeats&) = delete;

  // Throws the exception that has ended the calls, if there is one.
  void check();

 private:
  void run(const std::function<void()>& beat);

  Mutex mutex_;
  Condition changed_;
  bool closing_ GUARDED_BY(mutex_) = false;
  std::exception_ptr error_ GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace barnabas::tools
