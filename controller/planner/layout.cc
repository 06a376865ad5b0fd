#include "controller/planner/layout.h"

#include <algorithm>
#include <cmath>
#include <map>

namespace barnabas::controller::planner {
namespace {

constexpr std::int64_t kMaxReserveBytes = std::int64_t{1} << 30;
// The sum of all reported sizes is limited to this, so that no load overflows.
constexpr std::int64_t kMaxClusterBytes = std::int64_t{1} << 61;

}  // namespace

double fill(const Disk& disk, std::int64_t more_bytes) {
  if (disk.total_bytes <= 0) return 0;
  return 1 - static_cast<double>(disk.free_bytes - more_bytes) / static_cast<double>(disk.total_bytes);
}

bool has_space(const Disk& disk, std::int64_t more_bytes) {
  return disk.total_bytes <= 0 ||
         disk.free_bytes - more_bytes >= std::min(disk.total_bytes / 20, kMaxReserveBytes);
}

DiskIndex Host::best_disk(std::int64_t more_bytes) const {
  DiskIndex best = kUnknownDisk;
  for (DiskIndex at = 0; at < std::ssize(disks); ++at)
    if (!disk(at).is_cordoned && has_space(disk(at), more_bytes) &&
        (best == kUnknownDisk || fill(disk(at), more_bytes) < fill(disk(best), more_bytes)))
      best = at;
  return best;
}

Layout::Layout(const Cluster& cluster)
    : cluster_(cluster), seats_(cluster.partitions.size()), is_touched_(cluster.partitions.size()) {
  std::map<std::int32_t, Index> by_id;
  std::map<std::string, Index> racks;
  const auto enroll = [&](const Broker& broker) {
    if (!by_id.try_emplace(broker.id, host_count()).second) return;
    if (broker.standing == Standing::kUsable) usable_.push_back(host_count());
    Host& added = hosts_.emplace_back(Host{broker});
    added.rack_index = racks.try_emplace(broker.rack, static_cast<Index>(racks.size())).first->second;
    if (added.disks.empty()) added.disks.emplace_back();
    for (Disk& disk : added.disks) {
      disk.total_bytes = disk.free_bytes < 0 ? -1 : std::min(disk.total_bytes, kMaxClusterBytes);
      disk.free_bytes = std::clamp<std::int64_t>(disk.free_bytes, 0, kMaxClusterBytes);
    }
  };
  for (const Broker& broker : cluster.brokers) enroll(broker);
  std::map<std::int32_t, Index> rows;
  Index row_count = 0;
  for (const Partition& partition : cluster.partitions) {
    for (const std::int32_t id : partition.replicas)
      if (!by_id.contains(id)) enroll({id, "", Standing::kLeaving});
    const auto [row, is_first] = rows.try_emplace(partition.topic, kNoIndex);
    if (!is_first && row->second == kNoIndex) row->second = row_count++;
  }
  topic_counts_.resize(row_count * hosts_.size());
  for (Index partition = 0; partition < partition_count(); ++partition) {
    const Partition& given = input(partition);
    topic_rows_.push_back(rows[given.topic]);
    bytes_.push_back(std::clamp<std::int64_t>(given.bytes, 0, kMaxClusterBytes / partition_count()));
    seats_[partition].reserve(given.replicas.size());
    for (const std::int32_t id : given.replicas) {
      const Index at = by_id[id];
      if (holds(partition, at)) continue;
      const DiskIndex disk = given_disk(partition, at).value_or(kUnknownDisk);
      insert(partition, at, disk, seats_[partition].size());
      // The reported space already accounts for the stored replicas.
      if (disk >= 0) hosts_[at].disks[static_cast<std::size_t>(disk)].free_bytes += bytes(partition);
    }
  }
}

std::vector<std::int32_t> Layout::broker_ids(Index partition) const {
  std::vector<std::int32_t> ids;
  for (const Seat& seat : seats_[partition]) ids.push_back(hosts_[seat.host].id);
  return ids;
}

std::size_t Layout::position(Index partition, Index host) const {
  const std::vector<Seat>& all = seats_[partition];
  std::size_t at = 0;
  while (at < all.size() && all[at].host != host) ++at;
  return at;
}

bool Layout::holds(Index partition, Index host) const {
  return position(partition, host) < seats_[partition].size();
}

std::optional<DiskIndex> Layout::given_disk(Index partition, Index host) const {
  const Partition& given = input(partition);
  const auto at =
      static_cast<std::size_t>(std::ranges::find(given.replicas, hosts_[host].id) - given.replicas.begin());
  if (at == given.replicas.size()) return std::nullopt;
  const DiskIndex disk = given.disks.empty() ? kUnknownDisk : given.disks[at];
  return disk == kUnknownDisk && hosts_[host].disks.size() == 1 ? 0 : disk;
}

Origin Layout::origin(Index partition, Index host) const {
  const auto given = given_disk(partition, host);
  return given && !is_failed(*given) ? kStored : kPlanned;
}

DiskIndex Layout::disk_of(Index partition, Index host) const {
  return seats_[partition][position(partition, host)].disk;
}

DiskIndex Layout::disk_for(Index partition, Index host) const {
  const auto given = given_disk(partition, host);
  return given && *given != kFailedDisk ? *given : hosts_[host].best_disk(bytes(partition));
}

double Layout::fill_with(Index partition, Index host) const {
  const DiskIndex disk = disk_for(partition, host);
  if (disk < 0 || !has_space(hosts_[host].disk(disk), bytes(partition))) return HUGE_VAL;
  return fill(hosts_[host].disk(disk), bytes(partition));
}

int Layout::in_rack(Index partition, Index host, Index without) const {
  int found = 0;
  for (const Seat& seat : seats_[partition]) {
    const Host& other = hosts_[seat.host];
    found += seat.host != without && other.rack_index == hosts_[host].rack_index &&
             other.standing != Standing::kLeaving;
  }
  return found;
}

int Layout::of_topic(Index partition, Index host) const {
  const Index row = topic_rows_[partition];
  return row == kNoIndex ? static_cast<int>(holds(partition, host))
                         : topic_counts_[row * hosts_.size() + host];
}

void Layout::count(Index partition, const Seat& seat, int change) {
  const Index host = seat.host;
  hosts_[host].replicas += change;
  hosts_[host].bytes += change * bytes(partition);
  if (seat.disk >= 0)
    hosts_[host].disks[static_cast<std::size_t>(seat.disk)].free_bytes -= change * bytes(partition);
  if (const Index row = topic_rows_[partition]; row != kNoIndex)
    topic_counts_[row * hosts_.size() + host] += change;
}

void Layout::count_leader(Index partition, int change) {
  if (!seats_[partition].empty()) hosts_[seats_[partition].front().host].leaders += change;
}

void Layout::touch(Index partition) {
  if (!is_touched_[partition]) touched_.push_back(partition);
  is_touched_[partition] = true;
}

void Layout::insert(Index partition, Index host, DiskIndex disk, std::size_t at) {
  std::vector<Index>& movable = hosts_[host].movable[origin(partition, host)];
  std::vector<Seat>& all = seats_[partition];
  count_leader(partition, -1);
  all.insert(all.begin() + static_cast<std::ptrdiff_t>(at), {host, static_cast<Index>(movable.size()), disk});
  count_leader(partition, 1);
  count(partition, all[at], 1);
  if (!input(partition).is_pinned) movable.push_back(partition);
}

void Layout::add(Index partition, Index host) {
  touch(partition);
  insert(partition, host, disk_for(partition, host), seats_[partition].size());
}

void Layout::drop(Index partition, Index host) {
  touch(partition);
  const auto seat = seats_[partition].begin() + static_cast<std::ptrdiff_t>(position(partition, host));
  std::vector<Index>& movable = hosts_[host].movable[origin(partition, host)];
  const Index last = movable.back();
  movable[seat->movable_index] = last;
  seats_[last][position(last, host)].movable_index = seat->movable_index;
  movable.pop_back();
  count_leader(partition, -1);
  count(partition, *seat, -1);
  seats_[partition].erase(seat);
  count_leader(partition, 1);
}

void Layout::move(Index partition, Index from, Index to) {
  const std::size_t at = position(partition, from);
  drop(partition, from);
  insert(partition, to, disk_for(partition, to), at);
}

void Layout::change_disk(Index partition, Index host) {
  const std::size_t at = position(partition, host);
  const DiskIndex disk = hosts_[host].best_disk(bytes(partition));
  drop(partition, host);
  insert(partition, host, disk, at);
}

void Layout::prefer(Index partition, Index leader) {
  const DiskIndex disk = disk_of(partition, leader);
  drop(partition, leader);
  insert(partition, leader, disk, 0);
}

std::vector<Move> Layout::moves() const {
  std::vector<Move> all;
  std::vector<Move> reordered;
  for (const Index partition : touched_) {
    Move next{partition, broker_ids(partition), 0};
    bool copies = false;
    for (const Seat& seat : seats_[partition]) {
      next.disks.push_back(seat.disk);
      if (given_disk(partition, seat.host) == seat.disk) continue;
      copies = true;
      next.bytes_to_copy = std::min(next.bytes_to_copy + bytes(partition), kMaxClusterBytes);
    }
    const std::vector<std::int32_t>& before = input(partition).replicas;
    if (copies || next.replicas.size() != before.size())
      all.push_back(std::move(next));
    else if (next.replicas[0] != before[0])
      reordered.push_back(std::move(next));
  }
  // New orders suit the final sets of replicas. Started early, they could be undone by the next plan.
  all.insert(all.end(), reordered.begin(), reordered.end());
  return all;
}

std::uint32_t scatter(Index first, Index second) {
  constexpr std::uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
  const std::uint64_t mixed = (std::uint64_t{first} << 20 ^ second) * kGoldenRatio;
  return static_cast<std::uint32_t>((mixed ^ mixed >> 29) * kGoldenRatio >> 32);
}

}  // namespace barnabas::controller::planner
