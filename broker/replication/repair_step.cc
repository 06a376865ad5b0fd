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
  if (partition.leader == self) {
    if (replica.is_cut) return kFinish;
    if (std::ranges::any_of(partition.isr, can_lead)) return yield;
    return replica.is_only_copy ? kGiveUp : kWait;
  }
  if (replica.is_cut && replica.has_caught_up && is_in_sync) return kFinish;
  if (!partition.has_leader()) {
    // The controller trusts these replicas. All others compete with the length of their logs.
    const bool is_trusted = is_in_sync || contains(partition.elr, self);
    const bool has_rival =
        std::ranges::any_of(partition.isr, can_lead) || std::ranges::any_of(partition.elr, can_lead);
    if (is_trusted && (replica.is_cut || has_rival)) return is_in_sync && replica.can_yield ? kYield : yield;
    // An unclean election would take a cut log while the intact replica only restarts.
    return replica.is_cut && replica.fears_election ? kWait : reclaim;
  }
  // A fetch that was under way can bring the replica back among the in-sync ones.
  if (yield == kYield || (is_in_sync && replica.can_yield)) return kYield;
  return replica.is_cut || is_in_sync ? kWait : kCut;
}

}  // namespace barnabas::broker
