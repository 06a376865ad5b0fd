// Which brokers lead, by Kafka requests. The functions block.
#pragma once

#include <cstdint>
#include <set>

#include "services/admin/cluster/errors.h"

namespace barnabas::node {

using BrokerSet = std::set<std::int32_t>;

// Makes `broker` the preferred replica, in place of the last one if it had none, and then the leader.
services::Outcome<void> move_leader(services::Requester& requester, const TopicPartition& partition,
                                    std::int32_t broker);

// The partition whose leader is the coordinator. Creates its topic if that is missing.
services::Outcome<TopicPartition> partition_of(services::Requester& requester,
                                               const client::Coordinator& coordinator);

// Waits until the replicas on these brokers are in sync, at most until the requester's deadline. With
// `elects`, the preferred replicas then lead.
void await_replicas(services::Requester& requester, const BrokerSet& brokers, bool elects);

}  // namespace barnabas::node
