// Brings back what the object store has, after all replicas of a partition, or a whole cluster, were lost.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/log.h"
#include "storage/remote/partition_objects.h"
#include "storage/remote/remote_log.h"

namespace barnabas::storage {

// The newest log that the copied segments form; nullopt without any. Aligns `remote` with it.
StoreResult<std::optional<LogPast>> newest_past(ObjectStore& store, RemoteLog& remote);

// Lets a leader's log continue after `past`. Aborts the transactions whose markers were not copied.
StorageResult<void> lead_after(Log& log, const LogPast& past, std::int32_t leader_epoch);

struct StoredPartition {
  std::vector<RemoteSegment> segments;
  std::optional<LogState> state;
};
struct StoredTopic {
  std::string name;
  Uuid id;
  std::int64_t written_ms = 0;  // of its latest segment
  std::map<std::int32_t, StoredPartition> partitions = {};
};
struct StoreContents {
  std::vector<StoredTopic> topics;    // by name, and then the latest first
  std::vector<std::string> problems;  // objects that cannot be used
};
// Reads the manifests of the topics with these names, or of all.
StoreResult<StoreContents> scan_store(ObjectStore& store, const std::set<std::string>& names);

}  // namespace barnabas::storage
