// The rules about brokers, replicas, disks, partitions and transactions.
//
// All rules of the doctor take facts and return findings, without I/O. docs/doctor.md states the main
// thresholds. Times are in milliseconds since 1970.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "common/monitoring/client_events.h"
#include "protocol/messages/describe_quorum_response.h"
#include "services/admin/cluster/damaged_replica.h"
#include "services/admin/cluster/sampling/history.h"
#include "services/admin/cluster/sampling/observations.h"
#include "services/doctor/finding.h"

namespace barnabas::services::doctor {

// `address`: none if the cluster does not list its fenced brokers.
Finding dead_broker(std::int32_t broker_id, const std::optional<client::Address>& address,
                    std::span<const Topic> topics);
// `runs`: it is known to be alive.
Finding unreached_broker(std::int32_t broker_id, const client::Address& address, const client::Error& error,
                         bool runs);
// `outage`: as Node::quorum_outage.
Finding lost_quorum(std::string_view outage);
// The leader, and the nodes that have fetched from it within this time.
std::set<std::int32_t> fetching_nodes(const protocol::DescribeQuorumResponse::PartitionData& quorum,
                                      std::int64_t within_ms);
// The voters that do not follow their leader, except the `dead` brokers, which have their own finding.
Findings dead_controllers(const protocol::DescribeQuorumResponse::PartitionData& quorum,
                          const std::set<std::int32_t>& dead, const std::set<std::int32_t>& running = {});
// The running brokers that explain the findings of several topics.
Findings ailing_brokers(const Findings& of_topics);

// `keys`: those of the partition's last records, or none if they cannot be read.
Finding hot_partition(const Topic& topic, const cluster::Skew& skew, std::int64_t last_ms,
                      std::span<const std::optional<Buffer>> keys);

// The worst problem of the topic's replicas.
std::optional<Finding> missing_replicas(const Topic& topic, std::int32_t min_in_sync,
                                        const std::set<std::int32_t>& running);

// None for a replica that is repaired.
std::optional<Finding> damaged_replica(const cluster::DamagedReplica& replica, std::int32_t broker_id);
Finding differing_replica(const cluster::DifferingReplica& replica);
// One finding for each broker and kind of work.
std::vector<Finding> failing_store(std::span<const cluster::StoreProblem> problems);
// `partitions`: those of the topic whose replica is offline although its broker runs; at least one.
Finding offline_replicas(const std::string& topic, std::span<const std::int32_t> partitions,
                         std::int32_t broker_id);

// `earlier`: the samples of this disk, the oldest first.
std::optional<Finding> filling_disk(const cluster::DiskName& name, const cluster::DiskUse& now,
                                    const std::deque<std::pair<std::int64_t, cluster::DiskUse>>& earlier,
                                    bool refuses_records = false);

struct OpenTransaction {
  std::int64_t producer_id = -1;
  std::optional<std::string> id = {};  // none: no coordinator knows it, so it never ends
  std::int64_t since_ms = 0;
  std::int64_t written_ms = 0;  // the timestamp of its last record
  std::int64_t timeout_ms = 0;
  TopicPartition partition = {};  // the first one
  std::int64_t first_offset = 0;  // in that partition
  std::int64_t partitions = 0, held_offsets = 0;
  bool is_hidden = false;  // it has no id, but a coordinator may know it
};
std::optional<Finding> blocking_transaction(const OpenTransaction& open, std::int64_t now_ms,
                                            std::int64_t patience_ms);

Findings missed_addresses(std::span<const ClientEvent> events, std::int64_t now_ms);

// One finding for each mistake of the last 15 minutes, however many clients have made it on however many
// brokers. It is an error for a minute after its last occurrence. `events`: the oldest first.
// `size_limits`: the present max.message.bytes of the topics with refused records that still exist.
Findings refused_clients(std::span<const ClientEvent> events,
                         const std::map<std::string, std::int64_t>& size_limits, std::int64_t now_ms);
// One finding for each client that quotas have delayed by a second or more in all.
Findings throttled_clients(std::span<const ClientEvent> steps, std::int64_t now_ms);
// Without its client and its count. The other events can tell why a producer was fenced.
std::optional<Finding> finding_of_mistake(const ClientEvent& event, std::span<const ClientEvent> events);

}  // namespace barnabas::services::doctor
