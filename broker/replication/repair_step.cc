#include "broker/replication/repair_step.h"

#include <algorithm>

#include "common/contains.h"

namespace barnabas::broker {

RepairStep next_repair_step(const controller::PartitionImage& partition, const DamagedReplica& replica) {
  using enum RepairStep;
  const std::int32_t self = replica.broker;
  const auto has_yielded = [&](std::int32_t broker) {
    return partition.directory_of(broker) == controller::kDirectoryLost;
  };
  const auto can_lead = [&](std::int32_t broker) { return broker != self && !has_yielded(broker); };
  const RepairStep yield = replica.can_yield && !has_yielded(self) ? kYield : kWait;
  const RepairStep reclaim = has_yielded(self) ? kReclaim : kWait;
  const bool is_in_sync = contains(partition.isr, self);

  if (partition.replicas.size() == 1) return replica.is_cut ? kFinish : kGiveUp;
  if (replica.lacks_only_oldest) {
    // It stays a follower like any other. Once it has yielded, it leads again only if no other replica can,
    // and the controller keeps a complete replica.
    if (!partition.has_leader()) return reclaim;
    // A follower that has the first of these records can catch up only after the rest has been given up.
    if (partition.leader == self && replica.is_only_copy && replica.source >= 0) return kGiveUp;
    const bool has_better = contains(partition.isr, replica.source) && can_lead(replica.source);
    return has_better && yield == kYield ? kYield : kPatch;
  }
  if (partition.leader == self) {
    if (replica.is_cut) return kFinish;
    if (std::ranges::any_of(partition.isr, can_lead) && (replica.can_yield || !replica.can_patch))
      return yield;
    if (replica.can_patch) return kPatch;
    return replica.is_only_copy ? kGiveUp : kWait;
  }
  if (replica.is_cut && replica.has_caught_up && is_in_sync) return kFinish;
  if (!partition.has_leader()) {
    // The controller trusts these replicas. All others compete with the length of their logs.
    const bool is_trusted = is_in_sync || contains(partition.elr, self);
    const bool has_rival =
        std::ranges::any_of(partition.isr, can_lead) || std::ranges::any_of(partition.elr, can_lead);
    if (is_trusted && (replica.is_cut || has_rival)) return is_in_sync && replica.can_yield ? kYield : yield;
    // An unclean election would take a log that is behind while the intact replica only restarts.
    return !is_trusted && replica.risks_unclean_election ? kWait : reclaim;
  }
  // A fetch that was under way can bring the replica back among the in-sync ones.
  if (yield == kYield || (is_in_sync && replica.can_yield)) return kYield;
  if (!replica.is_cut && replica.can_patch) return kPatch;
  return replica.is_cut || is_in_sync ? kWait : kCut;
}

}  // namespace barnabas::broker
