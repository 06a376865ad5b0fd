// Shows in the object store that this broker runs, so that no restore takes its topics away.
#pragma once

#include "broker/tiering/repeated_task.h"
#include "broker/tiering/tiering_parts.h"

namespace barnabas::broker {

// Has a thread of its own, because copies and rounds can take long. Thread-safe.
class StoreHeartbeat {
 public:
  explicit StoreHeartbeat(TieringParts& parts) : parts_(parts) {}

  // Call it at the start, and when the broker's topics may have changed.
  void update_within(std::chrono::milliseconds time) { task_.within(time); }
  void stop() { task_.stop(); }

 private:
  void beat();

  TieringParts& parts_;
  storage::Heartbeat written_;
  std::int64_t due_ms_ = 0;
  bool has_failed_ = false;
  RepeatedTask task_{[this] { beat(); }};
};

}  // namespace barnabas::broker
