#include "broker/replication/repair_step.h"

#include <gtest/gtest.h>

namespace barnabas::broker {
namespace {

using enum RepairStep;
using BrokerIds = std::vector<std::int32_t>;

// Three replicas, of which that of broker 1 is damaged.
controller::PartitionImage damaged_partition(std::int32_t leader, BrokerIds isr,
                                             const BrokerIds& yielded = {}, BrokerIds elr = {}) {
  controller::PartitionImage partition;
  partition.replicas = {1, 2, 3};
  for (const std::int32_t broker : partition.replicas)
    partition.directories.push_back(std::ranges::count(yielded, broker) > 0 ? controller::kDirectoryLost
                                                                            : Uuid::reserved(200));
  partition.leader = leader;
  partition.isr = std::move(isr);
  partition.elr = std::move(elr);
  return partition;
}

constexpr DamagedReplica kPatchedReplica{.broker = 1}, kUncutReplica{.broker = 1, .can_patch = false},
    kCutReplica{.broker = 1, .is_cut = true};

TEST(RepairStep, AReplicaYieldsBeforeItIsPatched) {
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1, 2}), kPatchedReplica), kYield);
  EXPECT_EQ(next_repair_step(damaged_partition(2, {2, 3}), kPatchedReplica), kYield);
  EXPECT_EQ(next_repair_step(damaged_partition(2, {2, 3}, {1}), kPatchedReplica), kPatch);
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1}), kPatchedReplica), kPatch);
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1, 2}), {.broker = 1, .can_yield = false}), kPatch);
}

TEST(RepairStep, AReplicaWithoutItsOldestSegmentsYieldsOnlyToABetterOne) {
  const DamagedReplica later{.broker = 1, .lacks_only_oldest = true, .source = 3};
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1, 2, 3}), later), kYield);
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1, 2}), later), kPatch);
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1, 2, 3}, {3}), later), kPatch);
  EXPECT_EQ(next_repair_step(damaged_partition(3, {1, 2, 3}), later), kYield);
  EXPECT_EQ(next_repair_step(damaged_partition(3, {1, 2, 3}, {1}), later), kPatch);
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {1}, {1}, {3}), later), kReclaim);
  // Broker 3 ends in the removed segments.
  const DamagedReplica ahead{.broker = 1, .is_only_copy = true, .lacks_only_oldest = true, .source = 3};
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1}), ahead), kGiveUp);
}

TEST(RepairStep, ALogIsCutOnlyWhenItCannotBeElected) {
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1, 2}), kUncutReplica), kYield);
  EXPECT_EQ(next_repair_step(damaged_partition(2, {2, 3}), kUncutReplica), kYield);
  EXPECT_EQ(next_repair_step(damaged_partition(2, {1, 2}, {1}), kUncutReplica), kYield);
  EXPECT_EQ(next_repair_step(damaged_partition(2, {2}, {1}), kUncutReplica), kCut);
  EXPECT_EQ(
      next_repair_step(damaged_partition(2, {2}), {.broker = 1, .can_yield = false, .can_patch = false}),
      kCut);
}

TEST(RepairStep, ARepairEndsInSyncAndCaughtUp) {
  const DamagedReplica caught_up{.broker = 1, .is_cut = true, .has_caught_up = true};
  EXPECT_EQ(next_repair_step(damaged_partition(2, {1, 2}, {1}), kCutReplica), kYield);
  EXPECT_EQ(next_repair_step(damaged_partition(2, {2}, {1}), caught_up), kWait);
  EXPECT_EQ(next_repair_step(damaged_partition(2, {1, 2}, {1}), caught_up), kFinish);
}

TEST(RepairStep, RecordsAreGivenUpOnlyIfNoReplicaHasThem) {
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1}), kUncutReplica), kWait);
  EXPECT_EQ(next_repair_step(damaged_partition(1, {1, 2}, {2}), kUncutReplica), kWait);
  EXPECT_EQ(
      next_repair_step(damaged_partition(1, {1}), {.broker = 1, .is_only_copy = true, .can_patch = false}),
      kGiveUp);
  controller::PartitionImage alone = damaged_partition(1, {1});
  alone.replicas = {1};
  EXPECT_EQ(next_repair_step(alone, kUncutReplica), kGiveUp);
}

TEST(RepairStep, APartitionWithoutALeaderCanFallBackOnTheDamagedReplica) {
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {}, {1}), kUncutReplica), kReclaim);
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {}, {1}, {1}), kUncutReplica), kReclaim);
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {}, {1}, {1, 2}), kUncutReplica), kWait);
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {}, {1}, {1}), kCutReplica), kWait);
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {1}, {1}, {2}), kCutReplica), kYield);
}

TEST(RepairStep, ALogUnderRepairCompetesButAvoidsAnUncleanElection) {
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {}, {1}), {.broker = 1, .risks_unclean_election = true}),
            kWait);
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {}, {1}), kCutReplica), kReclaim);
  EXPECT_EQ(next_repair_step(damaged_partition(-1, {}, {1}),
                             {.broker = 1, .is_cut = true, .risks_unclean_election = true}),
            kWait);
}

}  // namespace
}  // namespace barnabas::broker
