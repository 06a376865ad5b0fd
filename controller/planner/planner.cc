#include "controller/planner/planner.h"

#include <algorithm>
#include <tuple>

#include "controller/planner/steps.h"

namespace barnabas::controller::planner {
namespace {

// Two or three rounds are usual. The limit matters only if the limits of the disks keep changing, which
// needs nearly full disks beside disks of unknown size.
constexpr int kMaxPlanRounds = 32;

}  // namespace

Plan plan(const Cluster& cluster, Goal goal) {
  Layout layout(cluster);
  Plan result;
  // A step can make room for an earlier one.
  bool has_changed = true;
  for (int round = 0; has_changed && round < kMaxPlanRounds; ++round) {
    has_changed = repair(layout, fill_limits(layout), result.unplaced);
    const FillLimits limits = fill_limits(layout);
    if (goal == Goal::kBalance) has_changed |= spread_over_racks(layout, limits);
    if (goal != Goal::kRelieveDisks) has_changed |= even_replicas(layout, limits, Reach::kChanged);
    if (goal != Goal::kRepair) has_changed |= relieve_disks(layout, limits);
    if (goal != Goal::kBalance) continue;
    has_changed |= even_replicas(layout, limits, Reach::kAll);
    has_changed |= even_bytes(layout, limits);
  }
  even_leaders(layout, goal == Goal::kBalance ? Reach::kAll : Reach::kChanged);
  result.moves = layout.moves();
  for (const Index at : layout.usable())
    if (!std::ranges::all_of(layout.host(at).disks, [](const Disk& disk) { return has_space(disk); }))
      result.crowded.push_back(layout.host(at).id);
  return result;
}

std::vector<std::vector<std::int32_t>> place(std::vector<Broker> brokers, std::size_t partitions,
                                             std::size_t replicas) {
  const Cluster cluster{std::move(brokers), std::vector<Partition>(partitions)};
  Layout layout(cluster);
  std::vector<Index> hosts;
  for (Index at = 0; at < layout.host_count(); ++at)
    if (layout.host(at).standing != Standing::kLeaving) hosts.push_back(at);
  if (layout.usable().empty() || replicas == 0 || hosts.size() < replicas) return {};
  std::vector<int> rack_leaders(layout.host_count());
  // For each leader, how often each broker is its second replica, which leads after a failure.
  std::vector<std::vector<int>> successors(layout.host_count());
  for (Index partition = 0; partition < partitions; ++partition) {
    const Index leader = lowest(layout.usable(), [&](Index at) {
      const Host& host = layout.host(at);
      return std::tuple(host.leaders, rack_leaders[host.rack_index], host.replicas);
    });
    std::vector<Index> others = hosts;
    std::vector<int> in_rack(layout.host_count());
    const auto take = [&](Index at) {
      layout.add(partition, at);
      std::erase(others, at);
      ++in_rack[layout.host(at).rack_index];
    };
    take(leader);
    ++rack_leaders[layout.host(leader).rack_index];
    successors[leader].resize(layout.host_count());
    for (std::size_t position = 1; position < replicas; ++position) {
      const Index follower = lowest(others, [&](Index at) {
        const Host& host = layout.host(at);
        return std::tuple(in_rack[host.rack_index], !host.is_usable(),
                          position == 1 ? successors[leader][at] : 0, host.replicas - host.leaders,
                          host.replicas, scatter(partition, at));
      });
      take(follower);
      if (position == 1) ++successors[leader][follower];
    }
  }
  if (even_replicas(layout, {}, Reach::kAll)) even_leaders(layout, Reach::kAll);
  std::vector<std::vector<std::int32_t>> placed;
  for (Index partition = 0; partition < partitions; ++partition)
    placed.push_back(layout.broker_ids(partition));
  return placed;
}

}  // namespace barnabas::controller::planner
