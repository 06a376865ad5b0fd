// Finds out whether another cluster still uses a topic that is to be restored.
#pragma once

#include <map>
#include <string>

#include "common/clock.h"
#include "storage/remote/store_scan.h"

namespace barnabas::apps {

// For one thread. The arguments outlive the object.
class RestoreGuard {
 public:
  RestoreGuard(storage::ObjectStore& store, const Clock& clock) : store_(store), clock_(clock) {}

  // Fails unless the topic may go to `cluster`, which is zero before its first tiered topic. Watches the
  // heartbeats of other clusters; the wait counts for all topics.
  storage::StoreResult<void> check(const storage::StoredTopic& topic, const Uuid& cluster);

 private:
  struct Watched {
    storage::Heartbeat heartbeat;
    std::int64_t silent_at_ms = 0;  // unless it has changed by then
    bool has_changed = false;
  };
  storage::StoreResult<void> look();

  storage::ObjectStore& store_;
  const Clock& clock_;
  std::map<std::string, Watched> watched_;
  std::int64_t looked_ms_ = -1;
};

}  // namespace barnabas::apps
