// Adds a node to the cluster and removes one, as docs/guide/resize.md says.
#pragma once

#include "node/simulation/clients/workload.h"
#include "node/simulation/mishaps.h"

namespace barnabas::node::simulation {

// Its steps send the requests, so these meet the faults. The round's own thread calls the other methods.
class Resizer final : public Workload {
 public:
  Resizer(Plan& plan, History& history, Hosts& hosts, Disk& store)
      : Workload({plan, history}), members_(plan), hosts_(hosts), store_(store) {}

  // Call these two before and after Mishaps::begin_episode(). Each changes the cluster once in a round.
  void maybe_add_node();
  void maybe_remove_node(Mishaps& mishaps);
  void step() override;
  // Throws a Setback until the leaving node has left. Then the plan and the hosts lose it.
  void require_removed(Client& client, Mishaps& mishaps);

 private:
  // Returns false if the cluster has no such node.
  bool ask_for_removal(Client& client, int node);
  void follow_advice(Client& client);

  Plan& members_;
  Hosts& hosts_;
  Disk& store_;
  Hosts former_hosts_;  // The timers of their processes still refer to them.
  bool has_added_ = false, has_removed_ = false;
  std::optional<int> joining_;  // in this episode
  bool needs_rebalance_ = false;
  std::optional<int> leaving_;
  bool is_lost_ = false;    // The leaving node is dead.
  Time ready_at_ = kNever;  // Since then, all other nodes are ready.
};

}  // namespace barnabas::node::simulation
