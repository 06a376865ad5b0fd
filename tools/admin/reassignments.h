// Moves replicas between brokers and between the log directories of a broker.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "client/admin/replicas.h"
#include "common/topic_partition.h"
#include "tools/admin/client.h"
#include "tools/admin/topics.h"

namespace barnabas::tools {

struct Replica {
  std::int32_t broker = -1;
  TopicPartition partition;

  std::string to_string() const { return concat(partition, "-", broker); }  // "orders-0-1"
  auto operator<=>(const Replica&) const = default;
};

struct ReplicaLogDirs {
  std::optional<std::string> current;
  std::optional<std::string> future;  // where the broker moves the replica
  std::int64_t bytes = 0;
};
// The replicas of a broker that is down have no directories.
std::map<Replica, ReplicaLogDirs> find_log_dirs(AdminClient& admin, const std::set<Replica>& replicas);

// Starts to move replicas to other log directories of their brokers. Returns the replicas whose brokers have
// accepted that; the others do not exist yet, or their broker is down. Throws Failure for other errors.
std::set<Replica> move_to_log_dirs(AdminClient& admin, const std::map<Replica, std::string>& log_dirs);

}  // namespace barnabas::tools
