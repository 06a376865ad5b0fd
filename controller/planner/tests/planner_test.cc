#include "controller/planner/planner.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "common/random.h"

namespace barnabas::controller::planner {
namespace {

using Ids = std::vector<std::int32_t>;
using Counts = std::map<std::int32_t, std::int64_t>;
constexpr std::int64_t kGiB = 1 << 30;

// The id of a broker is its index.
std::vector<Broker> brokers_in(int count, int racks = 1) {
  std::vector<Broker> all;
  for (int id = 0; id < count; ++id) all.push_back({id, std::string(id % racks, 'r')});
  return all;
}

Cluster placed_cluster(int brokers, int racks, std::size_t partitions, std::size_t factor, int topics = 1) {
  Cluster cluster{brokers_in(brokers, racks), {}};
  const auto placed = place(cluster.brokers, partitions, factor);
  for (int topic = 0; topic < topics; ++topic)
    for (const Ids& ids : placed) cluster.partitions.push_back({topic, ids, factor});
  return cluster;
}

std::optional<DiskIndex> disk_in(const Ids& replicas, const std::vector<DiskIndex>& disks,
                                 const Broker& broker) {
  const auto at = std::ranges::find(replicas, broker.id);
  if (at == replicas.end()) return std::nullopt;
  const DiskIndex disk = disks.at(at - replicas.begin());
  return disk == kUnknownDisk ? 0 : disk;
}

// Returns the number of copied replicas.
int carry_out(Cluster& cluster, const std::vector<Move>& moves) {
  int copies = 0;
  for (const Move& move : moves) {
    Partition& partition = cluster.partitions[move.partition];
    EXPECT_FALSE(partition.is_pinned);
    EXPECT_EQ(std::set(move.replicas.begin(), move.replicas.end()).size(), move.replicas.size());
    EXPECT_GE(move.replicas.size(), std::min(partition.replicas.size(), partition.wanted_replicas));
    int added = 0;
    partition.disks.resize(partition.replicas.size(), kUnknownDisk);
    for (Broker& broker : cluster.brokers) {
      const auto before = disk_in(partition.replicas, partition.disks, broker);
      const auto after = disk_in(move.replicas, move.disks, broker);
      if (before == after) continue;
      if (before >= 0 && !broker.disks.empty()) broker.disks.at(*before).free_bytes += partition.bytes;
      if (after && !broker.disks.empty()) broker.disks.at(*after).free_bytes -= partition.bytes;
      added += after.has_value();
      EXPECT_TRUE(!after || (broker.standing == Standing::kUsable && before != kFailedForGood));
      EXPECT_TRUE(!after || !(before >= 0) || broker.moves_between_disks);
      EXPECT_TRUE(!after || broker.disks.empty() || !broker.disks.at(*after).is_cordoned);
      EXPECT_TRUE(broker.standing != Standing::kResting || before < 0 ||
                  partition.replicas.size() > partition.wanted_replicas);
    }
    EXPECT_EQ(move.bytes_to_copy, added * partition.bytes);
    copies += added;
    partition.replicas = move.replicas;
    partition.disks = move.disks;
  }
  return copies;
}

int reach_goal(Cluster& cluster, Goal goal = Goal::kBalance) {
  const int copies = carry_out(cluster, plan(cluster, goal).moves);
  EXPECT_EQ(plan(cluster, goal).moves.size(), 0u);
  return copies;
}

// The difference between the highest and the lowest sum of `weight` among the usable brokers.
template <class Weight>
std::int64_t gap_in(const Cluster& cluster, Weight weight) {
  Counts sums;
  for (const Partition& partition : cluster.partitions)
    for (const std::int32_t id : partition.replicas) sums[id] += weight(partition, id);
  std::set<std::int64_t> all;
  for (const Broker& broker : cluster.brokers)
    if (broker.standing == Standing::kUsable) all.insert(sums[broker.id]);
  return *all.rbegin() - *all.begin();
}
constexpr auto kByReplicas = [](const Partition&, int) { return 1; };
constexpr auto kByBytes = [](const Partition& partition, int) { return partition.bytes; };
constexpr auto kByLeaders = [](const Partition& partition, int id) { return partition.replicas[0] == id; };

std::size_t racks_of(const Cluster& cluster, const Partition& partition) {
  std::set<std::string> racks;
  for (const std::int32_t id : partition.replicas) racks.insert(cluster.brokers[id].rack);
  return racks.size();
}

Cluster random_cluster(Random& random) {
  Cluster cluster{brokers_in(3 + static_cast<int>(random.below(8))), {}};
  const std::uint64_t racks = 1 + random.below(4);
  const std::uint64_t filled = 3 + random.below(cluster.brokers.size() - 2);
  Counts used;
  for (std::uint64_t left = 1 + random.below(60); left > 0; --left) {
    Partition& partition = cluster.partitions.emplace_back();
    partition.topic = static_cast<std::int32_t>(random.below(8));
    partition.bytes = static_cast<std::int64_t>(random.below(kGiB)) << partition.topic;
    for (const std::size_t count = 1 + random.below(3); partition.replicas.size() < count;) {
      const auto id = static_cast<std::int32_t>(random.below(filled));
      if (std::ranges::count(partition.replicas, id) != 0) continue;
      partition.replicas.push_back(id);
      used[id] += partition.bytes;
    }
    partition.wanted_replicas = random.below(8) == 0 ? 1 + random.below(4) : partition.replicas.size();
  }
  const bool knows_space = random.below(2) == 0;
  for (Broker& broker : cluster.brokers) {
    broker.rack = std::string(random.below(racks), 'r');
    if (random.below(6) == 0)
      broker.standing = random.below(2) == 0 ? Standing::kResting : Standing::kLeaving;
    if (!knows_space) continue;
    const auto free_bytes = static_cast<std::int64_t>(random.below(400 * kGiB));
    broker.disks = {{free_bytes + used[broker.id], free_bytes}};
  }
  return cluster;
}

// Its brokers have up to three disks, and some replicas are on failed ones.
Cluster random_cluster_with_disks(Random& random) {
  Cluster cluster = random_cluster(random);
  for (Broker& broker : cluster.brokers) {
    broker.disks.resize(1 + random.below(3));
    broker.moves_between_disks = random.below(3) != 0;
    for (Disk& disk : broker.disks) {
      disk.total_bytes = disk.free_bytes = 1 + static_cast<std::int64_t>(random.below(200 * kGiB));
      disk.is_cordoned = &disk != &broker.disks.front() && random.below(5) == 0;
    }
  }
  for (Partition& partition : cluster.partitions)
    for (const std::int32_t id : partition.replicas) {
      std::vector<Disk>& disks = cluster.brokers[id].disks;
      const auto failed = random.below(2) == 0 ? kFailedDisk : kFailedForGood;
      partition.disks.push_back(random.below(10) == 0 ? failed
                                                      : static_cast<DiskIndex>(random.below(disks.size())));
      if (partition.disks.back() >= 0) disks[partition.disks.back()].total_bytes += partition.bytes;
    }
  return cluster;
}

TEST(Planner, FillsNewBrokersWithTheFewestCopiesAndFromEachTopic) {
  for (const int racks : {1, 3}) {
    Cluster cluster = placed_cluster(6, racks, 18, 3, 5);
    cluster.brokers = brokers_in(9, racks);
    EXPECT_EQ(reach_goal(cluster, Goal::kRelieveDisks), 0);
    EXPECT_EQ(reach_goal(cluster), 90);
    EXPECT_EQ(gap_in(cluster, kByReplicas), 0);
    EXPECT_EQ(gap_in(cluster, kByLeaders), 0);
    for (int topic = 0; topic < 5; ++topic)
      EXPECT_LE(gap_in(cluster, [&](const Partition& each, int) { return each.topic == topic; }), 2);
  }
}

TEST(Planner, CopiesOnlyTheReplicasOfAnUnlistedBroker) {
  Cluster cluster = placed_cluster(5, 1, 100, 3);
  cluster.brokers.pop_back();
  EXPECT_EQ(reach_goal(cluster, Goal::kRepair), 60);
  EXPECT_EQ(gap_in(cluster, kByLeaders), 0);
}

TEST(Planner, RanksRacksAboveEvenNumbers) {
  Cluster cluster = placed_cluster(6, 1, 60, 3);
  cluster.brokers[0].rack = "small";
  cluster.brokers[1].rack = cluster.brokers[2].rack = "large";
  reach_goal(cluster);
  Counts replicas;
  for (const Partition& partition : cluster.partitions)
    for (const std::int32_t id : partition.replicas) ++replicas[id];
  EXPECT_EQ(replicas, (Counts{{0, 60}, {1, 30}, {2, 30}, {3, 20}, {4, 20}, {5, 20}}));
  EXPECT_EQ(gap_in(cluster, kByLeaders), 0);
}

TEST(Planner, LowerFactorDropsLeavingAndThenRestingReplicas) {
  Cluster cluster{brokers_in(4), {{0, {0, 1, 2, 3}, 3}, {0, {0, 1, 2}, 1}, {0, {2, 3, 1}, 1}}};
  cluster.brokers[0].standing = Standing::kLeaving;
  cluster.brokers[1].standing = Standing::kResting;
  EXPECT_EQ(reach_goal(cluster, Goal::kRepair), 0);
  EXPECT_EQ(cluster.partitions[0].replicas, (Ids{1, 2, 3}));
  EXPECT_EQ(cluster.partitions[1].replicas, Ids{2});
  EXPECT_EQ(cluster.partitions[2].replicas, Ids{2});
}

TEST(Planner, KeepsReplicasThatFindNoPlace) {
  const Plan result =
      plan({{{0, "", Standing::kUsable, {{100, 50}}}}, {{0, {0, 7}, 2}, {0, {7}, 1, 60}}}, Goal::kBalance);
  EXPECT_TRUE(result.moves.empty());
  ASSERT_EQ(result.unplaced.size(), 2u);
  EXPECT_EQ(result.unplaced[0].cause, Unplaced::Cause::kTooFewBrokers);
  EXPECT_EQ(result.unplaced[1].cause, Unplaced::Cause::kTooLittleSpace);
}

TEST(Planner, RelievesADiskWithTheSmallestReplicaThatSuffices) {
  Cluster cluster{{{0, "", Standing::kUsable, {{100, 15}}}, {1, "", Standing::kUsable, {{100, 90}}}},
                  {{0, {0}, 1, 2}, {0, {0}, 1, 10}, {0, {0}, 1, 40}}};
  EXPECT_EQ(reach_goal(cluster, Goal::kRepair), 0);
  EXPECT_EQ(reach_goal(cluster, Goal::kRelieveDisks), 1);
  EXPECT_EQ(cluster.partitions[1].replicas, Ids{1});
}

TEST(Planner, DoesNotAddUpTheDisksOfABroker) {
  const Broker split{0, "", Standing::kUsable, {{100, 100}, {100, 100}}};
  EXPECT_EQ(plan({{split}, {{0, {7}, 1, 120}}}, Goal::kRepair).unplaced.size(), 1u);
  Cluster cluster{{{0, "", Standing::kUsable, {{50, 50}, {500, 500}}}},
                  std::vector<Partition>(10, {0, {7}, 1, 30})};
  for (const Move& move : plan(cluster, Goal::kRepair).moves)
    cluster.brokers[0].disks.at(move.disks.at(0)).free_bytes -= 30;
  EXPECT_EQ(cluster.brokers[0].disks[0].free_bytes, 20);
  EXPECT_EQ(cluster.brokers[0].disks[1].free_bytes, 230);
}

TEST(Planner, RelievesADiskWithinItsBrokerOrNamesIt) {
  Cluster cluster{{{0, "", Standing::kUsable, {{100, 0}, {500, 500}}}}, {{0, {0}, 1, 50, false, {0}}}};
  EXPECT_EQ(plan(cluster, Goal::kBalance).crowded, Ids{0});
  cluster.brokers[0].moves_between_disks = true;
  EXPECT_EQ(plan(cluster, Goal::kBalance).crowded, Ids{});
  EXPECT_EQ(reach_goal(cluster), 1);
  EXPECT_EQ(cluster.partitions[0].disks, Ids{1});
}

TEST(Planner, BalancesNodesThatShareANearlyFullDisk) {
  Cluster cluster{{}, std::vector<Partition>(9, {0, {0}, 1, 1000})};
  for (int id = 0; id < 3; ++id)
    cluster.brokers.push_back({id, "", Standing::kUsable, {{100 * kGiB, 4 * kGiB}}});
  EXPECT_EQ(reach_goal(cluster), 6);
}

TEST(Planner, ExchangesReplicasOnlyForLargeDifferencesInBytes) {
  for (const std::int64_t bytes : {std::int64_t{1000}, kGiB}) {
    Cluster cluster{brokers_in(2), {}};
    for (int i = 0; i < 8; ++i) cluster.partitions.push_back({0, {i % 2}, 1, i % 2 * bytes});
    EXPECT_EQ(reach_goal(cluster), bytes == kGiB ? 4 : 0);
    EXPECT_LE(gap_in(cluster, kByBytes), 4000);
    EXPECT_EQ(gap_in(cluster, kByReplicas), 0);
  }
}

TEST(Planner, DoesNotOffsetAHugePartitionWithTinyOnes) {
  Cluster cluster{brokers_in(2), {}};
  for (int i = 0; i < 4000; ++i) cluster.partitions.push_back({0, {i % 2}, 1, i % 3 * kGiB});
  cluster.partitions[0].bytes = 2000 * kGiB;
  EXPECT_EQ(reach_goal(cluster), 0);
}

TEST(Planner, PassesLeadershipsAlongAChain) {
  Cluster cluster{brokers_in(4), {{0, {0, 1}, 2}, {0, {0, 3}, 2}, {0, {1, 2}, 2}, {0, {3, 2}, 2}}};
  EXPECT_EQ(reach_goal(cluster), 0);
  EXPECT_EQ(gap_in(cluster, kByLeaders), 0);
}

TEST(Planner, ReachesEachGoalWithOnePlan) {
  for (std::uint64_t seed = 0; seed < 600; ++seed) {
    SCOPED_TRACE(seed);
    const Cluster before = random_cluster(*seeded_random(seed));
    for (const Goal goal : {Goal::kRepair, Goal::kRelieveDisks, Goal::kBalance}) {
      Cluster cluster = before;
      reach_goal(cluster, goal);
      for (const Broker& broker : cluster.brokers)
        for (const Disk& disk : broker.disks) EXPECT_GE(disk.free_bytes, 0);
      std::size_t broken = 0;
      for (const Partition& each : cluster.partitions) {
        const auto leaves = [&](int id) { return cluster.brokers[id].standing == Standing::kLeaving; };
        broken += each.replicas.size() != each.wanted_replicas || std::ranges::any_of(each.replicas, leaves);
      }
      EXPECT_EQ(plan(before, goal).unplaced.size(), broken);
    }
  }
}

// Within one plan, a replica cannot leave its broker and return to another disk. So a further one may find
// moves.
TEST(Planner, ComesToRestWithSeveralAndFailedDisks) {
  int first_copies = 0, later_copies = 0;
  for (std::uint64_t seed = 0; seed < 600; ++seed) {
    SCOPED_TRACE(seed);
    const Cluster before = random_cluster_with_disks(*seeded_random(seed));
    for (const Goal goal : {Goal::kRepair, Goal::kRelieveDisks, Goal::kBalance}) {
      Cluster cluster = before;
      const Plan first = plan(cluster, goal);
      first_copies += carry_out(cluster, first.moves);
      for (std::size_t at = 0; at < cluster.partitions.size(); ++at)
        if (std::ranges::any_of(cluster.partitions[at].disks,
                                [](DiskIndex disk) { return disk < kUnknownDisk; }))
          EXPECT_EQ(std::ranges::count(first.unplaced, at, &Unplaced::partition), 1);
      for (int round = 0; round < 3; ++round) later_copies += carry_out(cluster, plan(cluster, goal).moves);
      EXPECT_EQ(plan(cluster, goal).moves.size(), 0u);
      for (const Broker& broker : cluster.brokers)
        for (const Disk& disk : broker.disks) EXPECT_GE(disk.free_bytes, 0);
    }
  }
  EXPECT_LE(later_copies, first_copies / 100);
}

// Starts a few moves of each plan, while others run and sizes drift by 1 %. Returns the copies.
int balance_gradually(Cluster cluster, Random& random) {
  const std::vector<Partition> first = cluster.partitions;
  const std::size_t at_once = 1 + random.below(5);
  int copies = 0;
  for (int round = 0, quiet = 0; quiet < 10; ++round) {
    if (round == 400) {
      ADD_FAILURE() << "The moves do not end.";
      break;
    }
    std::vector<Move> moves = plan(cluster, Goal::kBalance).moves;
    moves.resize(std::min(moves.size(), at_once));
    quiet = moves.empty() ? quiet + 1 : 0;
    copies += carry_out(cluster, moves);
    for (const Move& move : moves) cluster.partitions[move.partition].is_pinned = true;
    for (std::size_t i = 0; i < first.size(); ++i) {
      if (at_once == 1 || random.below(2) == 0) cluster.partitions[i].is_pinned = false;
      cluster.partitions[i].bytes = first[i].bytes / 1000 * static_cast<std::int64_t>(990 + random.below(21));
    }
  }
  return copies;
}

TEST(Planner, ConvergesWhenOnlyPartsOfPlansRun) {
  int direct = 0;
  int gradual = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    const auto random = seeded_random(seed);
    Cluster cluster = random_cluster(*random);
    gradual += balance_gradually(cluster, *random);
    direct += reach_goal(cluster);
  }
  EXPECT_LE(gradual, direct * 5 / 4);
}

TEST(Planner, PlansAHundredThousandPartitionsWithTheFewestCopies) {
  Cluster cluster = placed_cluster(80, 4, 400, 3, 250);
  for (Partition& partition : cluster.partitions) partition.bytes = partition.topic % 10 * kGiB;
  cluster.brokers = brokers_in(100, 4);
  std::int64_t copies = 0;
  for (const Move& move : plan(cluster, Goal::kBalance).moves) {
    Ids& replicas = cluster.partitions[move.partition].replicas;
    for (const std::int32_t id : move.replicas) copies += std::ranges::count(replicas, id) == 0;
    replicas = move.replicas;
  }
  EXPECT_EQ(copies, 60'000);
  EXPECT_EQ(gap_in(cluster, kByReplicas), 0);
  EXPECT_EQ(gap_in(cluster, kByLeaders), 0);
}

TEST(NewPartitions, AreBalanced) {
  for (const auto& [brokers, racks] :
       {std::pair(3, 1), {4, 1}, {5, 1}, {4, 2}, {6, 2}, {6, 3}, {9, 3}, {8, 4}}) {
    for (std::size_t factor = 1; factor <= 3; ++factor) {
      for (std::size_t partitions = 1; partitions <= 60; ++partitions) {
        SCOPED_TRACE(testing::Message() << brokers << " " << racks << " " << factor << " " << partitions);
        const Cluster cluster = placed_cluster(brokers, racks, partitions, factor);
        EXPECT_LE(gap_in(cluster, kByReplicas), 1);
        EXPECT_LE(gap_in(cluster, kByLeaders), 1);
        EXPECT_TRUE(plan(cluster, Goal::kBalance).moves.empty());
        for (const Partition& each : cluster.partitions)
          EXPECT_EQ(racks_of(cluster, each), std::min<std::size_t>(factor, racks));
      }
    }
  }
}

}  // namespace
}  // namespace barnabas::controller::planner
