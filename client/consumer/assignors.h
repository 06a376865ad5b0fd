// Divides partitions among the members of a classic group, as Kafka's assignors do.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/topic_partition.h"

namespace barnabas::client {

struct MemberSubscription {
  std::set<std::string> topics = {};
  // What a cooperative member still reads during the rebalance, and the generation that assigned it.
  std::set<TopicPartition> owned = {};
  std::int32_t generation = -1;
};
using Subscriptions = std::map<std::string, MemberSubscription>;         // by member
using PartitionCounts = std::map<std::string, std::int32_t>;             // by topic
using Assignments = std::map<std::string, std::vector<TopicPartition>>;  // of each member, sorted

// Each topic is divided into consecutive parts, the first of which have one more partition if it does not
// divide evenly.
Assignments assign_by_range(const Subscriptions& members, const PartitionCounts& topics);
Assignments assign_round_robin(const Subscriptions& members, const PartitionCounts& topics);
// Moves few partitions. One that has to move is left out until its owner has given it up, which causes a
// second rebalance (KIP-429).
Assignments assign_cooperatively(const Subscriptions& members, const PartitionCounts& topics);

struct Assignor {
  std::string_view protocol;    // the name in JoinGroup
  std::string_view java_class;  // the name in partition.assignment.strategy
  Assignments (*assign)(const Subscriptions&, const PartitionCounts&);
};
// In the order of preference. A member that offers all can join groups of Java and librdkafka consumers.
inline constexpr std::array<Assignor, 4> kAssignors{{
    {"range", "org.apache.kafka.clients.consumer.RangeAssignor", assign_by_range},
    {"cooperative-sticky", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
     assign_cooperatively},
    {"roundrobin", "org.apache.kafka.clients.consumer.RoundRobinAssignor", assign_round_robin},
    // Its members give up all partitions in each rebalance, so any complete assignment is correct.
    {"sticky", "org.apache.kafka.clients.consumer.StickyAssignor", assign_round_robin},
}};

}  // namespace barnabas::client
