// Finds few moves that take a cluster to a goal. It is a pure function: equal input gives an equal plan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace barnabas::controller::planner {

enum class Standing {
  kUsable,
  // Keeps its replicas, but gets no more: it is down for now, cordoned or set aside.
  kResting,
  // Loses all its replicas, whether it runs or not.
  kLeaving,
};

struct Disk {
  // -1 if unknown.
  std::int64_t total_bytes = -1;
  std::int64_t free_bytes = -1;
  // It keeps its replicas, but gets no more.
  bool is_cordoned = false;
};

// An index into Broker::disks, or one of the following.
using DiskIndex = std::int32_t;
inline constexpr DiskIndex kUnknownDisk = -1;
// The replica is on a failed disk, and may be made again on another disk of its broker.
inline constexpr DiskIndex kFailedDisk = -2;
// The same, but only another broker can replace it.
inline constexpr DiskIndex kFailedForGood = -3;

struct Broker {
  std::int32_t id = -1;
  // Empty if the broker has no rack.
  std::string rack;
  Standing standing = Standing::kUsable;
  // Those that work. Without any, the broker is taken to have space.
  std::vector<Disk> disks = {};
  bool moves_between_disks = false;
};

struct Partition {
  // Any number that the partitions of one topic share.
  std::int32_t topic = 0;
  // The preferred leader comes first. A broker that the cluster does not list counts as leaving.
  std::vector<std::int32_t> replicas;
  std::size_t wanted_replicas = 0;
  // The size of one replica.
  std::int64_t bytes = 0;
  // A pinned partition counts as load, but does not change.
  bool is_pinned = false;
  // The disk of each replica. Empty if none is known.
  std::vector<DiskIndex> disks = {};
};

struct Cluster {
  std::vector<Broker> brokers;
  std::vector<Partition> partitions;
};

// Each goal includes those before it.
enum class Goal {
  // Each partition has its wanted replicas, and none on a leaving broker or a failed disk.
  kRepair,
  // No disk is more than 80 % full while others have room.
  kRelieveDisks,
  // Replicas are spread over the racks. Replicas, bytes and preferred leaders are even.
  kBalance,
};

struct Move {
  // An index into Cluster::partitions.
  std::size_t partition = 0;
  std::vector<std::int32_t> replicas;
  std::int64_t bytes_to_copy = 0;
  // The disk of each replica. One that stays on its broker is copied if its disk changes.
  std::vector<DiskIndex> disks = {};
};

struct Unplaced {
  // With kFailedReplica, the partition has its replicas on staying brokers, but one is on a failed disk.
  enum class Cause { kTooFewBrokers, kTooLittleSpace, kFailedReplica };
  std::size_t partition = 0;
  Cause cause = Cause::kTooFewBrokers;
};

struct Plan {
  // At most one for each partition.
  // Start them in this order: repairs come first, and the next plan may undo a move that is started early.
  std::vector<Move> moves;
  // The partitions that cannot be repaired. They lose no replica for that.
  std::vector<Unplaced> unplaced;
  // The usable brokers that still have a disk without space after the moves.
  std::vector<std::int32_t> crowded;
};

// The cluster after the moves gives an empty plan for the same goal, unless that brings a replica back to
// another disk of a broker that it has left.
Plan plan(const Cluster& cluster, Goal goal);

// Returns the replicas of new partitions, with even leaders and varied second replicas. The order of the
// brokers breaks ties. Unlike in a plan, a resting broker can become a follower, after the usable brokers of
// its rack. The result is empty if no broker is usable, or if too few are not leaving.
std::vector<std::vector<std::int32_t>> place(std::vector<Broker> brokers, std::size_t partitions,
                                             std::size_t replicas);

}  // namespace barnabas::controller::planner
