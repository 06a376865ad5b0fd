// Keeps a copy of nodes in ZooKeeper current.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <thread>

#include "common/mutex.h"

namespace barnabas::node {

// Calls a function again and again on a thread of its own.
class RepeatedRead {
 public:
  // Returns the pause before the next call; nullopt if ZooKeeper does not answer.
  using Read = std::function<std::optional<std::chrono::milliseconds>()>;

  // Returns 200 ms, or more if needed to stay below about 200 requests a second.
  static std::chrono::milliseconds pause_after(std::size_t requests);

  RepeatedRead() = default;
  ~RepeatedRead() { stop(); }
  RepeatedRead(const RepeatedRead&) = delete;

  // Returns true after the first read with an answer, or false after `patience`.
  bool start(Read read, std::chrono::milliseconds patience);
  // Begins another read without a pause, and waits up to `patience` for its end.
  void hurry(std::chrono::milliseconds patience);
  // Waits for the current read. Idempotent.
  void stop();

 private:
  void run(const Read& read);

  Mutex mutex_;
  Condition changed_;
  bool has_read_ GUARDED_BY(mutex_) = false;
  bool pauses_ GUARDED_BY(mutex_) = false;
  std::size_t ended_ GUARDED_BY(mutex_) = 0;  // these two count reads
  std::size_t wanted_ GUARDED_BY(mutex_) = 0;
  bool stops_ GUARDED_BY(mutex_) = false;
  std::thread reader_;
};

}  // namespace barnabas::node
