// What the summaries of topics and groups share with the doctor.
#pragma once

#include <string>
#include <vector>

#include "services/admin/cluster/sampling/group_states.h"
#include "services/admin/cluster/sampling/history.h"
#include "services/admin/job.h"

namespace barnabas::services::operations {

// The groups that the user may describe, or `only` one. Without positions.
cluster::GroupStates visible_groups(Job& job, const std::optional<std::string>& only = {});

// The causes of rebalances, for the groups that this node coordinates; for the others, what the samples show.
// Owned by one job.
class Rebalances {
 public:
  Rebalances(const Job& job, const cluster::Trends& trends);
  bool knows_reasons(const Group& group) const { return node_id_ == group.coordinator; }
  // The oldest first.
  std::vector<ClientEvent> of(const Group& group) const;

 private:
  using ByGroup = std::map<std::string, std::vector<ClientEvent>>;
  std::optional<std::int32_t> node_id_;
  ByGroup noted_, sampled_;
};

}  // namespace barnabas::services::operations
