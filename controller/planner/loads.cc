// The steps that even out the replicas and the bytes of the brokers.
#include <algorithm>
#include <cmath>
#include <tuple>

#include "controller/planner/steps.h"

namespace barnabas::controller::planner {
namespace {

// A move is the best of so many possible ones, so its cost does not grow with the cluster.
constexpr std::size_t kSampleSize = 24;
constexpr std::size_t kEveryReplica = std::numeric_limits<std::size_t>::max();
// As a prime above every count, it visits each replica once. Neighbors in a list mostly share their topic.
constexpr std::uint64_t kSampleStride = 2'654'435'761;
// Two brokers may differ by this share of the mean bytes, or by the minimum.
constexpr double kByteTolerance = 0.2;
constexpr double kMinToleranceBytes = 64 << 20;

// Says which differences in bytes are worth a copy.
struct ByteRule {
  double tolerance = 0;
  double min_replica_bytes = 0;
  // In an exchange, the size of the small replica as a share of the large one.
  double max_returned = 0.5;
  // A share of the broker's largest replica. Thousands of copies must not make up for one huge partition.
  double min_of_largest = 0.01;

  // Applies once bytes move at all, so that the result stays balanced when sizes drift.
  ByteRule tightened() const {
    return {tolerance * 0.6, min_replica_bytes * 0.6, max_returned * 1.2, min_of_largest * 0.6};
  }
};

ByteRule byte_rule(const Layout& layout) {
  double bytes = 0;
  double replicas = 0;
  for (const Index at : layout.usable()) {
    bytes += static_cast<double>(layout.host(at).bytes);
    replicas += static_cast<double>(layout.host(at).replicas);
  }
  if (replicas == 0) return {kMinToleranceBytes};
  return {std::max(kMinToleranceBytes, kByteTolerance * bytes / static_cast<double>(layout.usable().size())),
          bytes / replicas / 2};
}

// One pass over the pairs of brokers. It does not retry a pair that has failed, so only a pass without a
// change shows that no move is left.
class LoadPass {
 public:
  LoadPass(Layout& layout, FillLimits limits, Reach reach, ByteRule rule)
      : layout_(layout),
        limits_(limits),
        reach_(reach),
        rule_(rule),
        is_closed_(std::size_t{layout.host_count()} * layout.host_count()) {}

  bool even_replicas() { return level(&Host::replicas, 1, &LoadPass::shift_replica); }
  bool even_bytes() {
    largest_.resize(layout_.host_count());
    for (Index partition = 0; partition < layout_.partition_count(); ++partition)
      for (const Seat& seat : layout_.seats(partition))
        largest_[seat.host] = std::max(largest_[seat.host], size(partition));
    return level(&Host::bytes, static_cast<std::int64_t>(rule_.tolerance), &LoadPass::shift_bytes);
  }

 private:
  std::size_t pair(Index from, Index to) const { return std::size_t{from} * layout_.host_count() + to; }
  double size(Index partition) const { return static_cast<double>(layout_.bytes(partition)); }

  // Always shifts from the highest load to the lowest, so that a broker rarely both gives and takes.
  bool level(std::int64_t Host::* member, std::int64_t tolerance, bool (LoadPass::*shift)(Index, Index)) {
    const auto load = [&](Index at) { return layout_.host(at).*member; };
    std::vector<Index> givers = layout_.usable();
    bool has_changed = false;
    while (!givers.empty()) {
      const Index from =
          lowest(givers, [&](Index at) { return std::pair(-load(at), -layout_.host(at).bytes); });
      const Index to = lowest(
          layout_.usable(),
          [&](Index at) { return load(from) - load(at) > tolerance && !is_closed_[pair(from, at)]; },
          [&](Index at) { return std::pair(load(at), layout_.host(at).bytes); });
      if (to == kNoIndex)
        std::erase(givers, from);
      else if ((this->*shift)(from, to))
        has_changed = true;
      else
        is_closed_[pair(from, to)] = true;
    }
    return has_changed;
  }

  // Returns up to `count` partitions with a size in the range whose replica may move, planned replicas first.
  std::vector<Index> sample(Index from, Index to, std::size_t count, double min_bytes = 0,
                            double max_bytes = HUGE_VAL) {
    std::vector<Index> found;
    const Host& target = layout_.host(to);
    if (!limits_.allow(target, 0)) return found;
    bool may_enter_rack = false;
    for (const Origin origin : {kPlanned, kStored}) {
      if (origin == kStored && reach_ == Reach::kChanged) break;
      const std::vector<Index>& all = layout_.host(from).movable[origin];
      const std::uint64_t start = scatter(++samples_, from);
      for (std::size_t i = 0; i < all.size() && found.size() < count; ++i) {
        const Index partition = all[(start + i * kSampleStride) % all.size()];
        const bool fits = size(partition) >= min_bytes && size(partition) <= max_bytes &&
                          limits_.allow(layout_, partition, to);
        if (may_enter_rack && !fits) continue;
        if (layout_.in_rack(partition, to, from) > layout_.in_rack(partition, from, from)) continue;
        may_enter_rack = true;
        if (fits && !layout_.holds(partition, to)) found.push_back(partition);
      }
    }
    if (may_enter_rack) return found;
    for (const Index at : layout_.usable())
      if (layout_.host(at).rack_index == target.rack_index) is_closed_[pair(from, at)] = true;
    return found;
  }

  int added_copies(Index partition, Index from, Index to) const {
    if (!layout_.is_touched(partition)) return 1;
    return (layout_.origin(partition, to) == kPlanned) - (layout_.origin(partition, from) == kPlanned);
  }

  int topic_slope(Index partition, Index from, Index to) const {
    return layout_.of_topic(partition, to) - layout_.of_topic(partition, from);
  }

  bool shift_replica(Index from, Index to) {
    const Host& giver = layout_.host(from);
    const Host& taker = layout_.host(to);
    const std::int64_t moves_left = (giver.replicas - taker.replicas) / 2;
    const Index chosen = lowest(sample(from, to, kSampleSize), [&](Index partition) {
      // The difference in bytes that remains if all moves have this size. It ranks above the topic for the
      // last move, which thus completes an exchange of which the caller has started only one half.
      const double rest = static_cast<double>(giver.bytes - taker.bytes) -
                          2 * static_cast<double>(moves_left) * size(partition);
      const double excess = std::max(0.0, std::abs(rest) - rule_.tolerance / 2);
      const bool leads = layout_.seats(partition).front().host == from;
      return std::tuple(added_copies(partition, from, to), moves_left == 1 ? excess : 0,
                        topic_slope(partition, from, to), excess,
                        leads != (giver.leaders > taker.leaders + 1));
    });
    if (chosen != kNoIndex) layout_.move(chosen, from, to);
    return chosen != kNoIndex;
  }

  // Moves a large replica, and a small one back if the numbers of replicas need that.
  bool shift_bytes(Index from, Index to) {
    const auto gap = static_cast<double>(layout_.host(from).bytes - layout_.host(to).bytes);
    const bool is_exchange = layout_.host(from).replicas <= layout_.host(to).replicas;
    const double min_bytes = std::max(rule_.min_replica_bytes, largest_[from] * rule_.min_of_largest);
    for (const std::size_t count : {kSampleSize, kEveryReplica}) {
      const std::vector<Index> large_ones = sample(from, to, count, min_bytes, gap - rule_.tolerance / 2);
      if (large_ones.empty()) return false;
      Index small = kNoIndex;
      if (is_exchange) {
        const double largest = size(lowest(large_ones, [&](Index each) { return -size(each); }));
        small = lowest(sample(to, from, kSampleSize, 0, largest * rule_.max_returned), [&](Index each) {
          return std::tuple(added_copies(each, to, from), size(each), topic_slope(each, to, from));
        });
        if (small == kNoIndex) continue;
      }
      const double returned = is_exchange ? size(small) : 0;
      const Index large = lowest(
          large_ones, [&](Index each) { return returned <= size(each) * rule_.max_returned; },
          [&](Index each) {
            return std::tuple(added_copies(each, from, to), std::abs(gap - 2 * (size(each) - returned)),
                              topic_slope(each, from, to));
          });
      layout_.move(large, from, to);
      largest_[to] = std::max(largest_[to], size(large));
      if (is_exchange) layout_.move(small, to, from);
      return true;
    }
    return false;
  }

  Layout& layout_;
  FillLimits limits_;
  Reach reach_;
  ByteRule rule_;
  std::vector<bool> is_closed_;
  std::vector<double> largest_;  // by broker, the largest replica that it has had in this pass
  Index samples_ = 0;
};

}  // namespace

bool even_replicas(Layout& layout, FillLimits limits, Reach reach) {
  bool has_changed = false;
  while (LoadPass(layout, limits, reach, byte_rule(layout)).even_replicas()) has_changed = true;
  return has_changed;
}

bool even_bytes(Layout& layout, FillLimits limits) {
  const ByteRule rule = byte_rule(layout);
  if (!LoadPass(layout, limits, Reach::kAll, rule).even_bytes()) return false;
  while (LoadPass(layout, limits, Reach::kAll, rule.tightened()).even_bytes()) continue;
  return true;
}

}  // namespace barnabas::controller::planner
