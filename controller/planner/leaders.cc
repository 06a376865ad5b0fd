// The step that evens out the preferred leaders. It only reorders replicas.
#include <algorithm>
#include <map>

#include "controller/planner/steps.h"

namespace barnabas::controller::planner {
namespace {

// Knows which broker can pass a leadership to which. Lives for one call of even_leaders().
class Handovers {
 public:
  explicit Handovers(Layout& layout) : layout_(layout), offers_(layout.host_count()) {}

  // Later offers are taken first.
  void offer(Index partition) {
    const auto seats = layout_.seats(partition);
    for (const Seat& seat : seats.subspan(1))
      if (layout_.host(seat.host).is_usable()) offers_[seats.front().host][seat.host].push_back(partition);
  }

  // Passes one leadership to a broker with at least two fewer, over the shortest chain of brokers.
  bool relieve(Index start) {
    std::vector<Index> previous(layout_.host_count(), kNoIndex);
    std::vector<Index> reached{start};
    previous[start] = start;
    for (std::size_t next = 0; next < reached.size(); ++next) {
      const Index from = reached[next];
      for (auto& [to, partitions] : offers_[from]) {
        if (previous[to] != kNoIndex) continue;
        while (!partitions.empty() && layout_.seats(partitions.back()).front().host != from)
          partitions.pop_back();
        if (partitions.empty()) continue;
        previous[to] = from;
        reached.push_back(to);
      }
      const Index end = lowest(reached, [&](Index at) { return layout_.host(at).leaders; });
      if (layout_.host(end).leaders + 2 > layout_.host(start).leaders) continue;
      for (Index to = end; to != start; to = previous[to]) {
        const Index partition = offers_[previous[to]][to].back();
        layout_.prefer(partition, to);
        offer(partition);
      }
      return true;
    }
    return false;
  }

 private:
  Layout& layout_;
  // Partitions by leader and follower. An entry is outdated if its partition has another leader now.
  std::vector<std::map<Index, std::vector<Index>>> offers_;
};

}  // namespace

void even_leaders(Layout& layout, Reach reach) {
  // Partitions that change anyway are preferred. The others are mixed, so that no topic gives all leaders.
  std::vector<std::pair<std::uint64_t, Index>> order;
  for (Index partition = 0; partition < layout.partition_count(); ++partition) {
    const Partition& given = layout.input(partition);
    if (given.is_pinned || layout.seats(partition).empty()) continue;
    const std::int32_t leader = layout.host(layout.seats(partition).front().host).id;
    if (reach == Reach::kAll || given.replicas.empty() || given.replicas.front() != leader)
      order.emplace_back(std::uint64_t{layout.is_touched(partition)} << 32 | scatter(partition, 0),
                         partition);
  }
  std::ranges::sort(order);
  Handovers handovers(layout);
  for (const auto& [rank, partition] : order) handovers.offer(partition);
  const auto leaders = [&](Index at) { return layout.host(at).leaders; };
  for (std::vector<Index> givers = layout.usable(); !givers.empty();) {
    const Index from = lowest(givers, [&](Index at) { return -leaders(at); });
    if (leaders(from) - leaders(lowest(givers, leaders)) < 2) return;
    if (!handovers.relieve(from)) std::erase(givers, from);
  }
}

}  // namespace barnabas::controller::planner
