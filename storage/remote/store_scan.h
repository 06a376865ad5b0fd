// Finds segments in the object store without their metadata.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/remote/partition_objects.h"
#include "storage/remote/remote_log.h"

namespace barnabas::storage {

struct StoredPartition {
  std::vector<RemoteSegment> segments;
  std::map<Uuid, std::int64_t> times_ms;  // when each of them was written
  std::optional<LogState> state;
  // Segments before the start in the state are left out, because a leader would delete them.
  std::size_t before_start = 0;
  std::int64_t written_ms = 0;        // of its latest segment
  bool is_from_kafka = false;         // the same
  std::vector<std::string> problems;  // objects that are missing or cannot be used
};
struct StoredTopic {
  std::string name;
  Uuid id;
  std::int64_t written_ms = 0;
  std::map<std::int32_t, StoredPartition> partitions = {};
};

// Of "TOPIC-ID/PARTITION/NAME". Deeper keys have a longer prefix, and so belong to another cluster.
std::optional<RemotePartition> partition_of_object(const std::string& key);

// The topics with these names, or all. Sorted by name, and then the latest first.
StoreResult<std::vector<StoredTopic>> scan_store(ObjectStore& store, const std::set<std::string>& names);
// Leaves out the segments that are known. `start` takes the place of that in the state.
StoreResult<StoredPartition> scan_partition(ObjectStore& store, const RemoteLog& known,
                                            std::optional<std::int64_t> start = {});

// The events that add the segments which `known` lacks.
std::vector<RemoteSegment> missing_events(const StoredPartition& stored, const RemoteLog& known);

}  // namespace barnabas::storage
