#include "controller/balance/racks.h"

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::controller::balance {

namespace {

struct RackSpread {
  std::size_t racks = 0;
  std::int64_t survivors = 0;  // after the failure of the rack with the most nodes
};

// The racks of nodes that are no registered brokers are unknown, so these are left out.
RackSpread rack_spread(const MetadataImage& image, const NodeIds& nodes) {
  std::map<std::string, std::int64_t> counts;
  std::int64_t all = 0, most = 0;
  for (const std::int32_t id : nodes)
    if (const BrokerRegistration* broker = image.broker(id)) {
      ++all;
      most = std::max(most, ++counts[broker->rack.value_or("")]);
    }
  return {counts.size(), all - most};
}

bool is_last_of_rack(const Situation& now, std::int32_t node) {
  const BrokerRegistration* leaving = now.image->broker(node);
  return leaving != nullptr && leaving->rack && !leaving->rack->empty() &&
         std::ranges::none_of(now.image->brokers(), [&](const auto& other) {
           return other.second->rack == leaving->rack && !now.intends(Change::kRemove, other.first);
         });
}

bool loses_majority_with_a_rack(const Situation& now) {
  const auto survives = [&now](const NodeIds& voters) {
    return 2 * rack_spread(*now.image, voters).survivors > std::ssize(voters);
  };
  NodeIds staying = now.voters;
  std::erase_if(staying, [&now](std::int32_t id) { return now.intends(Change::kRemove, id); });
  const auto is_broker = [&now](std::int32_t id) { return now.image->broker(id) != nullptr; };
  return std::ranges::all_of(now.voters, is_broker) && survives(now.voters) && !survives(staying);
}

}  // namespace

std::vector<std::string> remarks_on_racks(const Situation& now, const Intent& intent,
                                          const std::vector<Move>& moves) {
  std::size_t offline = 0, below_minimum = 0, narrower = 0;
  for (const Move& move : moves) {
    const PartitionImage* partition = now.partition_of(move);
    if (partition == nullptr) continue;
    const RackSpread before = rack_spread(*now.image, move.from), after = rack_spread(*now.image, move.to);
    const std::int32_t minimum = now.view().min_isr(move.name.topic, *partition);
    if (before.survivors > 0 && after.survivors == 0)
      ++offline;
    else if (before.survivors >= minimum && after.survivors < minimum)
      ++below_minimum;
    else if (after.racks < std::min(before.racks, move.to.size()))
      ++narrower;
  }
  std::vector<std::string> remarks;
  if (intent.change == Change::kRemove && is_last_of_rack(now, intent.node))
    remarks.push_back(concat("Node ", intent.node, " is the last broker of rack ",
                             now.image->broker(intent.node)->rack.value_or(""),
                             ". To keep that rack, first add another broker there."));
  const auto tell = [&remarks](std::size_t count, const char* effect) {
    if (count > 0) remarks.push_back(concat("Afterwards, ", counted(count, "partition"), effect));
  };
  tell(offline, " will have all replicas in one rack, and be offline if that rack fails.");
  tell(below_minimum,
       " will fall below min.insync.replicas if one rack fails, and then refuse writes with acks=all.");
  tell(narrower, " will be spread over fewer racks.");
  if (intent.change == Change::kRemove && loses_majority_with_a_rack(now))
    remarks.emplace_back("Afterwards, the failure of one rack can leave the controllers without a majority.");
  return remarks;
}

}  // namespace barnabas::controller::balance
