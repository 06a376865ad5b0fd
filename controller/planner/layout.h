// The planner's working copy of a cluster.
#pragma once

#include <array>
#include <limits>
#include <optional>
#include <span>

#include "controller/planner/planner.h"

namespace barnabas::controller::planner {

// The position of a broker, a rack or a partition in a Layout.
using Index = std::uint32_t;
inline constexpr Index kNoIndex = std::numeric_limits<Index>::max();

// A replica is planned if the input does not have it on a working disk. Moving it again costs no further
// copy.
enum Origin : std::uint8_t { kPlanned, kStored };

// The used share of the disk with so many more bytes, or 0 if it is unknown.
double fill(const Disk& disk, std::int64_t more_bytes = 0);
bool has_space(const Disk& disk, std::int64_t more_bytes = 0);
inline bool is_failed(DiskIndex disk) {
  return disk == kFailedDisk || disk == kFailedForGood;
}

// It has at least one disk.
struct Host : Broker {
  Index rack_index = 0;
  std::int64_t replicas = 0;
  std::int64_t leaders = 0;
  std::int64_t bytes = 0;
  // The partitions that are not pinned, by the origin of their replica here.
  std::array<std::vector<Index>, 2> movable = {};

  bool is_usable() const { return standing == Standing::kUsable; }
  const Disk& disk(DiskIndex index) const { return disks[static_cast<std::size_t>(index)]; }
  // The disk that would be emptiest with so many more bytes, or kUnknownDisk if none can take them.
  DiskIndex best_disk(std::int64_t more_bytes) const;
};

struct Seat {
  Index host = 0;
  Index movable_index = 0;
  DiskIndex disk = kUnknownDisk;
};

// Keeps the loads of the brokers current while replicas move. Lives for one plan, on the caller's thread.
class Layout {
 public:
  explicit Layout(const Cluster& cluster);

  Index host_count() const { return static_cast<Index>(hosts_.size()); }
  Index partition_count() const { return static_cast<Index>(seats_.size()); }
  const Host& host(Index index) const { return hosts_[index]; }
  const std::vector<Index>& usable() const { return usable_; }
  const Partition& input(Index partition) const { return cluster_.partitions[partition]; }
  std::int64_t bytes(Index partition) const { return bytes_[partition]; }
  // The preferred leader comes first.
  std::span<const Seat> seats(Index partition) const { return seats_[partition]; }
  std::vector<std::int32_t> broker_ids(Index partition) const;
  bool holds(Index partition, Index host) const;
  Origin origin(Index partition, Index host) const;
  // The host must hold the partition.
  DiskIndex disk_of(Index partition, Index host) const;
  // The share to which a new replica would fill its disk on the host, or infinity if it does not fit.
  double fill_with(Index partition, Index host) const;
  bool is_touched(Index partition) const { return is_touched_[partition]; }
  // Counts the partition's replicas in the rack of `host`, except those on `without` and on leaving brokers.
  int in_rack(Index partition, Index host, Index without = kNoIndex) const;
  // Counts the replicas of the partition's topic on the host.
  int of_topic(Index partition, Index host) const;

  void add(Index partition, Index host);
  void drop(Index partition, Index host);
  // The new replica takes the position of the old one.
  void move(Index partition, Index from, Index to);
  // Puts the host's replica on its best disk.
  void change_disk(Index partition, Index host);
  void prefer(Index partition, Index leader);

  // The differences from the input, in the order of their first steps. Mere changes of order come last.
  std::vector<Move> moves() const;

 private:
  std::size_t position(Index partition, Index host) const;
  // The disk of the replica in the input, if that has one on the host.
  std::optional<DiskIndex> given_disk(Index partition, Index host) const;
  // A replica that returns to its host needs no copy, so it gets its old disk.
  DiskIndex disk_for(Index partition, Index host) const;
  void insert(Index partition, Index host, DiskIndex disk, std::size_t at);
  void count(Index partition, const Seat& seat, int change);
  void count_leader(Index partition, int change);
  void touch(Index partition);

  const Cluster& cluster_;
  std::vector<Host> hosts_;
  std::vector<Index> usable_;
  std::vector<std::vector<Seat>> seats_;
  std::vector<std::int64_t> bytes_;
  // The row of each partition in `topic_counts_`. A topic with one partition has none.
  std::vector<Index> topic_rows_;
  std::vector<int> topic_counts_;
  std::vector<bool> is_touched_;
  std::vector<Index> touched_;
};

// Breaks ties without a pattern, so that the sets of replicas vary.
std::uint32_t scatter(Index first, Index second);

}  // namespace barnabas::controller::planner
