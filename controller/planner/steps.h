// The steps of a plan, by rank. None worsens the result of one before it, so repeating them ends.
// Those that return a bool tell whether they have changed the layout.
#pragma once

#include "controller/planner/layout.h"

namespace barnabas::controller::planner {

// Shares of a disk. The distance between them keeps replicas from moving back and forth.
struct FillLimits {
  double accept = 1;   // only a repair fills a disk beyond this
  double relieve = 1;  // a fuller disk gives up replicas

  bool allow(const Layout& layout, Index partition, Index host) const {
    return layout.fill_with(partition, host) <= accept;
  }
  // Whether one of the host's disks can take so many bytes.
  bool allow(const Host& host, std::int64_t bytes) const {
    const DiskIndex best = host.best_disk(bytes);
    return best != kUnknownDisk && fill(host.disk(best), bytes) <= accept;
  }
};
FillLimits fill_limits(const Layout& layout);

bool repair(Layout& layout, FillLimits limits, std::vector<Unplaced>& unplaced);
bool spread_over_racks(Layout& layout, FillLimits limits);
bool relieve_disks(Layout& layout, FillLimits limits);

enum class Reach {
  kChanged,  // only the replicas and the leaders that the plan changes anyway
  kAll,
};
bool even_replicas(Layout& layout, FillLimits limits, Reach reach);
bool even_bytes(Layout& layout, FillLimits limits);
void even_leaders(Layout& layout, Reach reach);

// Returns the first of the accepted items with the lowest key, or kNoIndex.
template <class Accepts, class Key>
Index lowest(const std::vector<Index>& items, Accepts accepts, Key key) {
  Index best = kNoIndex;
  decltype(key(best)) best_key{};
  for (const Index item : items) {
    if (!accepts(item)) continue;
    if (const auto own = key(item); best == kNoIndex || own < best_key) {
      best = item;
      best_key = own;
    }
  }
  return best;
}

template <class Key>
Index lowest(const std::vector<Index>& items, Key key) {
  return lowest(items, [](Index) { return true; }, key);
}

}  // namespace barnabas::controller::planner
