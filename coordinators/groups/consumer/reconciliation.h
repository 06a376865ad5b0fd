// Moves a member from its current to its target assignment (KIP-848). The member first revokes partitions,
// then takes the epoch of the target, and then gets each new partition as soon as no other member owns it.
#pragma once

#include <optional>
#include <set>

#include "coordinators/groups/consumer/cluster_view.h"
#include "coordinators/groups/consumer/group.h"

namespace barnabas::groups::consumer {

struct Reconciliation {
  const Group& group;  // knows the owners of partitions
  const ClusterView& cluster;
  std::int32_t target_epoch;
  const TopicPartitions& target;
  bool subscription_changed;
  const std::optional<TopicPartitions>& owned;  // as the member reports; nullopt if it does not
};

// Updates the member to its next state. False if nothing changed. nullopt if the member's record contains a
// state that this broker does not know. The member can only leave that state by joining again
// (FENCED_MEMBER_EPOCH).
std::optional<bool> reconcile(Member& member, const Reconciliation& by);

// The existing topics that the member subscribes to, by name or by regular expression.
std::set<Uuid> subscribed_topics(const Member& member, const Group& group, const ClusterView& cluster);

}  // namespace barnabas::groups::consumer
