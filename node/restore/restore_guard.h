// Finds out from their heartbeats which clusters use the store of a restore.
#pragma once

#include <map>
#include <set>
#include <string>

#include "common/clock.h"
#include "node/restore/restore.h"
#include "storage/remote/store_scan.h"

namespace barnabas::node {

// For one thread. The arguments outlive the object.
class RestoreGuard {
 public:
  RestoreGuard(storage::ObjectStore& store, const Clock& clock, const PrintLine& print)
      : store_(store), clock_(clock), print_(print) {}

  // Reads the heartbeats. A damaged one is an error, but the others are still read.
  storage::StoreResult<void> look();
  // Fails unless the topic may go to `cluster`, which is zero before its first tiered topic. Watches the
  // heartbeats of other clusters; the wait counts for all topics.
  storage::StoreResult<void> check(const storage::StoredTopic& topic, const Uuid& cluster);
  // Fails until the cluster has written a heartbeat since the first look. All other checks
  // are worthless if the cluster uses another store than this command.
  storage::StoreResult<void> check_user(const Uuid& cluster);

 private:
  struct Watched {
    storage::Heartbeat heartbeat;
    std::int64_t silent_at_ms = 0;  // unless it has changed by then
    bool has_changed = false;       // or appeared
  };

  storage::ObjectStore& store_;
  const Clock& clock_;
  const PrintLine& print_;
  std::map<std::string, Watched> watched_;
  std::set<std::string> listed_;  // also the keys that could not be read
  std::int64_t looked_ms_ = -1;
  std::int64_t fresh_until_ms_ = 0;  // so that not each of many topics needs a look
};

}  // namespace barnabas::node
