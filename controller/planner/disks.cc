// The step that takes replicas from full disks.
#include <algorithm>

#include "controller/planner/steps.h"

namespace barnabas::controller::planner {
namespace {

constexpr FillLimits kUsualLimits{.accept = 0.75, .relieve = 0.80};
// If all disks are nearly full, the limits follow the mean. Otherwise nodes on one such disk could not
// balance.
constexpr FillLimits kLimitsAboveMean{.accept = 0.02, .relieve = 0.05};
// A relieved disk ends this far below the limit, so that the next write starts no further move.
constexpr double kReliefMargin = 0.02;

bool relieve_disk(Layout& layout, FillLimits limits, Index from) {
  const Host& host = layout.host(from);
  std::vector<std::pair<std::int64_t, Index>> by_size;
  for (const std::vector<Index>& partitions : host.movable)
    for (const Index partition : partitions)
      if (layout.bytes(partition) > 0) by_size.emplace_back(layout.bytes(partition), partition);
  std::ranges::sort(by_size);
  const double aim = limits.relieve - kReliefMargin;
  bool has_changed = false;
  while (!by_size.empty() && host.fill() > aim) {
    // Takes the smallest replica that suffices, or else the largest.
    const auto next = std::partition_point(by_size.begin(), by_size.end() - 1,
                                           [&](const auto& each) { return host.fill(-each.first) > aim; });
    const Index partition = next->second;
    by_size.erase(next);
    const Index to = lowest(
        layout.usable(),
        [&](Index at) {
          return layout.host(at).knows_space() && limits.allow(layout.host(at), layout.bytes(partition)) &&
                 !layout.holds(partition, at) &&
                 layout.in_rack(partition, at, from) <= layout.in_rack(partition, from, from);
        },
        [&](Index at) { return layout.host(at).fill(layout.bytes(partition)); });
    if (to == kNoIndex) continue;
    layout.move(partition, from, to);
    has_changed = true;
  }
  return has_changed;
}

}  // namespace

FillLimits fill_limits(const Layout& layout) {
  double total = 0;
  double unused = 0;
  for (const Index at : layout.usable()) {
    if (!layout.host(at).knows_space()) continue;
    total += static_cast<double>(layout.host(at).total_bytes);
    unused += static_cast<double>(layout.host(at).free_bytes);
  }
  const double mean = total > 0 ? 1 - unused / total : 0;
  return {std::max(kUsualLimits.accept, mean + kLimitsAboveMean.accept),
          std::max(kUsualLimits.relieve, mean + kLimitsAboveMean.relieve)};
}

bool relieve_disks(Layout& layout, FillLimits limits) {
  std::vector<Index> hosts = layout.usable();
  std::ranges::sort(hosts, {}, [&](Index at) { return std::pair(-layout.host(at).fill(), at); });
  bool has_changed = false;
  for (const Index from : hosts)
    if (layout.host(from).fill() > limits.relieve) has_changed |= relieve_disk(layout, limits, from);
  return has_changed;
}

}  // namespace barnabas::controller::planner
