// The cluster's own backup, as the routes see it. A node with an object store implements it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/result.h"

namespace barnabas::services {

struct BackupHistory {
  struct Point {
    std::int64_t time_ms = 0;
    std::int64_t topics = 0;
    std::int64_t bytes = 0;
  };
  struct Topic {
    std::string name;
    std::int32_t partitions = 0;
    std::int64_t offsets = 0;
    std::int64_t bytes = 0;
    bool is_complete = true;
  };
  struct DeletedTopic {
    std::string name;
    std::int64_t last_ms = 0;  // A restore at this time has the topic.
  };

  std::vector<Point> points = {};  // the oldest first
  std::int64_t retention_ms = 0;
  std::vector<DeletedTopic> deleted = {};
  std::optional<std::int64_t> shown_ms = {};  // of the last point up to the wanted time
  std::vector<Topic> topics = {};             // of that point
};

struct RestoreRequest {
  std::string topic;
  std::string target;  // the name that it gets, which may be the same
  std::optional<std::int64_t> at_ms = {};
  bool is_dry_run = false;
  bool allows_fewer_replicas = false;

  bool operator==(const RestoreRequest&) const = default;
};

// Any thread. The methods block, and return soon after the node has stopped.
class Backup {
 public:
  using Print = std::function<void(const std::string& line)>;

  virtual ~Backup() = default;
  // Without a time, it shows the newest point. The error is that of the store.
  virtual Result<BackupHistory, std::string> history(std::optional<std::int64_t> at_ms) = 0;
  // Returns a sentence for each thing that has not come back.
  virtual std::vector<std::string> restore(const RestoreRequest& request, const Print& print) = 0;
};

}  // namespace barnabas::services
