// The step that takes replicas from full disks.
#include <algorithm>
#include <tuple>

#include "controller/planner/steps.h"

namespace barnabas::controller::planner {
namespace {

constexpr FillLimits kUsualLimits{.accept = 0.75, .relieve = 0.80};
// If all disks are nearly full, the limits follow the mean. Otherwise nodes on one such disk could not
// balance.
constexpr FillLimits kLimitsAboveMean{.accept = 0.02, .relieve = 0.05};
// A relieved disk ends this far below the limit, so that the next write starts no further move.
constexpr double kReliefMargin = 0.02;

// Returns whether the replica has found another disk. One of its own broker comes first.
bool take_from_disk(Layout& layout, FillLimits limits, Index partition, Index from) {
  const Host& host = layout.host(from);
  // The disk that it leaves is too full to be allowed.
  if (host.moves_between_disks && limits.allow(host, layout.bytes(partition))) {
    layout.change_disk(partition, from);
    return true;
  }
  const Index to = lowest(
      layout.usable(),
      [&](Index at) {
        return layout.host(at).disks.front().total_bytes > 0 && !layout.holds(partition, at) &&
               limits.allow(layout, partition, at) &&
               layout.in_rack(partition, at, from) <= layout.in_rack(partition, from, from);
      },
      [&](Index at) { return layout.fill_with(partition, at); });
  if (to != kNoIndex) layout.move(partition, from, to);
  return to != kNoIndex;
}

bool relieve_disk(Layout& layout, FillLimits limits, Index from, DiskIndex index) {
  const Disk& disk = layout.host(from).disk(index);
  std::vector<std::pair<std::int64_t, Index>> by_size;
  for (const std::vector<Index>& partitions : layout.host(from).movable)
    for (const Index partition : partitions)
      if (layout.bytes(partition) > 0 && layout.disk_of(partition, from) == index)
        by_size.emplace_back(layout.bytes(partition), partition);
  std::ranges::sort(by_size);
  const double aim = limits.relieve - kReliefMargin;
  bool has_changed = false;
  while (!by_size.empty() && fill(disk) > aim) {
    // Takes the smallest replica that suffices, or else the largest.
    const auto next = std::partition_point(by_size.begin(), by_size.end() - 1,
                                           [&](const auto& each) { return fill(disk, -each.first) > aim; });
    has_changed |= take_from_disk(layout, limits, next->second, from);
    by_size.erase(next);
  }
  return has_changed;
}

}  // namespace

FillLimits fill_limits(const Layout& layout) {
  double total = 0;
  double unused = 0;
  for (const Index at : layout.usable())
    for (const Disk& disk : layout.host(at).disks) {
      if (disk.total_bytes <= 0 || disk.is_cordoned) continue;
      total += static_cast<double>(disk.total_bytes);
      unused += static_cast<double>(disk.free_bytes);
    }
  const double mean = total > 0 ? 1 - unused / total : 0;
  return {std::max(kUsualLimits.accept, mean + kLimitsAboveMean.accept),
          std::max(kUsualLimits.relieve, mean + kLimitsAboveMean.relieve)};
}

bool relieve_disks(Layout& layout, FillLimits limits) {
  std::vector<std::tuple<double, Index, DiskIndex>> fullest_first;
  for (const Index at : layout.usable())
    for (DiskIndex disk = 0; disk < std::ssize(layout.host(at).disks); ++disk)
      if (const double used = fill(layout.host(at).disk(disk)); used > limits.relieve)
        fullest_first.emplace_back(-used, at, disk);
  std::ranges::sort(fullest_first);
  bool has_changed = false;
  for (const auto& [rank, from, disk] : fullest_first)
    has_changed |= relieve_disk(layout, limits, from, disk);
  return has_changed;
}

}  // namespace barnabas::controller::planner
