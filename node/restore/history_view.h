// What a person wants to know about a backup.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/uuid.h"
#include "storage/remote/object_store.h"

namespace barnabas::node {

struct HistoryView {
  struct Point {
    std::int64_t time_ms = 0;
    std::int32_t line = 0;  // rises when the cluster has started on older disks
    std::int64_t topics = 0;
    std::int64_t bytes = 0;
  };
  struct Topic {
    std::string name;
    std::int32_t partitions = 0;
    std::int64_t offsets = 0;  // from the starts to the ends of its partitions
    std::int64_t bytes = 0;
    bool is_complete = true;
  };
  struct DeletedTopic {
    std::string name;
    std::int64_t last_ms = 0;  // A restore at this time has it.
  };

  std::vector<Point> points;  // the oldest first; a week has 20,000
  std::int64_t retention_ms = 0;
  std::vector<DeletedTopic> deleted;  // within the history
  // Of the last point before the wanted time. Nullopt if there is none.
  std::optional<std::int64_t> shown_ms;
  std::vector<Topic> topics;
};

// `cluster` is the topic id of the cluster's __remote_log_metadata. Blocks for a listing and two reads.
storage::StoreResult<HistoryView> view_history(storage::ObjectStore& store, const Uuid& cluster,
                                               std::optional<std::int64_t> at_ms);

}  // namespace barnabas::node
