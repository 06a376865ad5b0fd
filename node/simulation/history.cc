#include "node/simulation/history.h"

namespace barnabas::node::simulation {

Ledger& History::ledger(const Partition& partition) {
  if (const auto found = ledgers.find(partition); found != ledgers.end()) return found->second;
  const std::string& topic = partition.topic;
  auto cleanup = Ledger::Cleanup::kNone;
  if (topic == kKeyed || topic.starts_with("__")) cleanup = Ledger::Cleanup::kCompaction;
  if (topic == kExpiring || topic == "__share_group_state") cleanup = Ledger::Cleanup::kExpiry;
  return ledgers
      .try_emplace(partition, partition.to_string(), cleanup, tombstone_time, damaged[partition.to_string()])
      .first->second;
}

void History::check(const std::string& name, const std::string& value, int node) const {
  const auto found = registers.find(name);
  if (found == registers.end()) return;
  const auto& [acknowledged, doubtful] = found->second;
  if (acknowledged && value != *acknowledged && !doubtful.contains(value))
    violate("nothing_goes_back", concat("node ", node, " has '", value, "' as ", name, ", acknowledged was '",
                                        *acknowledged, "'"));
}

}  // namespace barnabas::node::simulation
