// The steps that look at one partition at a time: its number of replicas, their disks, and its racks.
#include <algorithm>
#include <cmath>
#include <tuple>

#include "controller/planner/steps.h"

namespace barnabas::controller::planner {
namespace {

std::vector<Index> holders_of(const Layout& layout, Index partition) {
  std::vector<Index> hosts;
  for (const Seat& seat : layout.seats(partition)) hosts.push_back(seat.host);
  return hosts;
}

// The replica with the lowest key is the first to go.
auto keeping_key(const Layout& layout, Index partition, Index at) {
  const Host& host = layout.host(at);
  return std::tuple(host.standing != Standing::kLeaving, !is_failed(layout.disk_of(partition, at)),
                    host.is_usable(), -layout.in_rack(partition, at),
                    layout.seats(partition).front().host == at, -host.replicas,
                    -layout.of_topic(partition, at));
}

// `replaced` is a host whose replica has failed. It competes as if it had lost that replica already.
template <class Accepts>
Index best_new_host(const Layout& layout, FillLimits limits, Index partition, Accepts accepts,
                    Index replaced = kNoIndex) {
  return lowest(
      layout.usable(),
      [&](Index to) {
        return (to == replaced || !layout.holds(partition, to)) &&
               layout.fill_with(partition, to) < HUGE_VAL && accepts(to);
      },
      [&](Index to) {
        const int own = to == replaced;
        return std::tuple(layout.in_rack(partition, to, replaced), !limits.allow(layout, partition, to),
                          layout.host(to).replicas - own, layout.of_topic(partition, to) - own,
                          scatter(partition, to));
      });
}

bool any_host(Index) {
  return true;
}

bool replace_failed(Layout& layout, FillLimits limits, Index partition, std::vector<Unplaced>& unplaced) {
  bool has_changed = false;
  bool is_stuck = false;
  for (std::size_t position = 0; position < layout.seats(partition).size(); ++position) {
    const Seat seat = layout.seats(partition)[position];
    if (!is_failed(seat.disk)) continue;
    const Index to = best_new_host(layout, limits, partition, any_host, seat.host);
    if (to != kNoIndex) layout.move(partition, seat.host, to);
    (to != kNoIndex ? has_changed : is_stuck) = true;
  }
  if (is_stuck) unplaced.push_back({partition, Unplaced::Cause::kFailedReplica});
  return has_changed;
}

bool repair_partition(Layout& layout, FillLimits limits, Index partition, std::vector<Unplaced>& unplaced) {
  const Partition& given = layout.input(partition);
  const std::size_t wanted = given.wanted_replicas != 0 ? given.wanted_replicas : given.replicas.size();
  const auto size = [&] { return layout.seats(partition).size(); };
  const auto first_to_go = [&] {
    return lowest(holders_of(layout, partition),
                  [&](Index at) { return keeping_key(layout, partition, at); });
  };
  std::size_t staying = 0;
  std::size_t possible = layout.usable().size();
  for (const Seat& seat : layout.seats(partition)) {
    staying += layout.host(seat.host).standing != Standing::kLeaving;
    possible += layout.host(seat.host).standing == Standing::kResting;
  }
  bool has_changed = false;
  for (; staying < wanted; ++staying) {
    const Index to = best_new_host(layout, limits, partition, any_host);
    if (to == kNoIndex) {
      unplaced.push_back({partition, possible < wanted ? Unplaced::Cause::kTooFewBrokers
                                                       : Unplaced::Cause::kTooLittleSpace});
      return has_changed;
    }
    if (size() < wanted)
      layout.add(partition, to);
    else
      layout.move(partition, first_to_go(), to);
    has_changed = true;
  }
  has_changed |= size() > wanted;
  while (size() > wanted) layout.drop(partition, first_to_go());
  return replace_failed(layout, limits, partition, unplaced) || has_changed;
}

// Moves one replica to a rack with at least two fewer. `racks` has one usable broker of each rack.
bool spread_partition(Layout& layout, FillLimits limits, Index partition, const std::vector<Index>& racks) {
  const Index from = lowest(
      holders_of(layout, partition),
      [&](Index at) { return layout.host(at).is_usable() && layout.in_rack(partition, at) > 1; },
      [&](Index at) { return std::pair(-layout.in_rack(partition, at), -layout.host(at).replicas); });
  if (from == kNoIndex) return false;
  const int crowd = layout.in_rack(partition, from);
  const auto is_emptier = [&](Index at) { return layout.in_rack(partition, at) + 2 <= crowd; };
  if (std::ranges::none_of(racks, is_emptier)) return false;
  const Index to = best_new_host(layout, limits, partition, [&](Index at) {
    return is_emptier(at) && limits.allow(layout, partition, at);
  });
  if (to != kNoIndex) layout.move(partition, from, to);
  return to != kNoIndex;
}

}  // namespace

bool repair(Layout& layout, FillLimits limits, std::vector<Unplaced>& unplaced) {
  unplaced.clear();
  bool has_changed = false;
  for (Index partition = 0; partition < layout.partition_count(); ++partition)
    if (!layout.input(partition).is_pinned)
      has_changed |= repair_partition(layout, limits, partition, unplaced);
  return has_changed;
}

bool spread_over_racks(Layout& layout, FillLimits limits) {
  std::vector<Index> racks(layout.host_count(), kNoIndex);
  for (const Index at : layout.usable()) racks[layout.host(at).rack_index] = at;
  std::erase(racks, kNoIndex);
  bool has_changed = false;
  for (Index partition = 0; partition < layout.partition_count(); ++partition) {
    if (layout.input(partition).is_pinned) continue;
    while (spread_partition(layout, limits, partition, racks)) has_changed = true;
  }
  return has_changed;
}

}  // namespace barnabas::controller::planner
