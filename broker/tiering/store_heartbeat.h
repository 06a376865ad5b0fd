// Shows in the object store that this broker runs. Notices a restore of its topics, and another store.
#pragma once

#include "broker/tiering/tiering_parts.h"
#include "common/resources/repeated_task.h"

namespace barnabas::broker {

// Has a thread of its own, because copies and rounds can take long. Thread-safe.
class StoreHeartbeat {
 public:
  // Calls `changed` after a change of `parts.ownership`, and when the store has lost its identity.
  StoreHeartbeat(TieringParts& parts, std::function<void()> changed)
      : parts_(parts), changed_(std::move(changed)) {}

  // Call it at the start, and when the broker's topics may have changed.
  void update_within(std::chrono::milliseconds time) { task_.within(time); }
  void stop() { task_.stop(); }

 private:
  void beat();
  storage::StoreResult<void> read_ownership(const storage::Heartbeat& now);

  TieringParts& parts_;
  const std::function<void()> changed_;
  storage::Heartbeat written_;
  std::int64_t due_ms_ = 0;
  bool has_failed_ = false;
  RepeatedTask task_{work::kRemoteHeartbeats, [this] { beat(); }};
};

}  // namespace barnabas::broker
