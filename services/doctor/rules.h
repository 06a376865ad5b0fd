// The doctor's rules: facts in, findings out, without I/O. docs/console.md states their thresholds. Times are
// in milliseconds since 1970.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "services/admin/cluster/damaged_replica.h"
#include "services/admin/cluster/survey/history.h"
#include "services/doctor/finding.h"

namespace barnabas::admin::doctor {

Findings missed_addresses(std::span<const ClientEvent> events, std::int32_t broker_id, std::int64_t now_ms);

// `causes`: those of this group, the oldest first.
std::optional<Finding> rebalancing(const Group& group, std::span<const ClientEvent> causes,
                                   std::int64_t now_ms);

// One finding for each member. `group` is newer than `trends`.
Findings stuck_members(const cluster::GroupState& group, const cluster::Trends& trends,
                       std::int64_t patience_ms);

// `keys`: those of the partition's last records, or none if they cannot be read.
Finding hot_partition(const Topic& topic, const cluster::Skew& skew, std::int64_t last_ms,
                      std::span<const std::optional<Buffer>> keys);

// Whether two names differ by a slip, as opposed to by a number or by a short tag such as "eu".
bool looks_like_typo(std::string_view name, std::string_view other);
// The topics of `events` that still exist, with a topic of a similar name that was not created by a later
// event. `topics` are sorted.
Findings misspelled_topics(std::span<const ClientEvent> events, std::span<const Topic> topics);

// The worst problem of the topic's replicas.
std::optional<Finding> missing_replicas(const Topic& topic, std::int32_t min_in_sync);

// None for a replica that is repaired.
std::optional<Finding> damaged_replica(const cluster::DamagedReplica& replica, std::int32_t broker_id);
// `partitions`: those of the topic whose replica is offline although its broker runs; at least one.
Finding offline_replicas(const std::string& topic, std::span<const std::int32_t> partitions,
                         std::int32_t broker_id);

// `earlier`: the samples of this disk, the oldest first.
std::optional<Finding> filling_disk(const cluster::DiskName& name, const cluster::DiskUse& now,
                                    const std::deque<std::pair<std::int64_t, cluster::DiskUse>>& earlier);

struct OpenTransaction {
  std::int64_t producer_id = -1;
  std::optional<std::string> id = {};  // none: no coordinator knows it, so it never ends
  std::int64_t since_ms = 0;
  std::int64_t timeout_ms = 0;
  TopicPartition partition = {};  // the first one
  std::int64_t first_offset = 0;  // in that partition
  std::int64_t partitions = 0, held_offsets = 0;
};
std::optional<Finding> blocking_transaction(const OpenTransaction& open, std::int64_t now_ms,
                                            std::int64_t patience_ms);

}  // namespace barnabas::admin::doctor
