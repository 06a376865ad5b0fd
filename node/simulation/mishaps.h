// The faults of a round. They stay within "What survives what" of docs/cluster.md.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "node/simulation/history.h"
#include "node/simulation/host.h"

namespace barnabas::node::simulation {

// An episode lasts from a whole cluster to a whole cluster. An acknowledged record has two copies, so in
// each episode one node, the victim, may lose data. Only the round's own thread calls the methods.
class Mishaps {
 public:
  Mishaps(const Plan& plan, Hosts& hosts, Disk& store, History& history);

  void begin_episode();
  // Any other node than the victim is killed instead of losing data.
  void begin_fault(int node);
  // The node becomes the victim, and never starts again. Returns false if another one must stay the victim.
  bool lose_machine(int node);
  // The node has left the cluster.
  void forget(int node) { has_damaged_ &= node != victim_; }
  int victim() const { return victim_; }
  // Restarts a node whose fault lasts, as an operator would.
  void try_restart();
  void end_fault();
  void end_episode() { set_distance(0s); }
  std::size_t lasting() const { return lasting_.size(); }
  // Starts the nodes that no fault keeps down, and does what the manual asks of an operator.
  void tend();

  // Whether the faults leave a majority that must change metadata.
  bool spares_quorum() const;
  // Whether the partitions must take records. After earlier faults, they may need a certain replica.
  bool spares_partitions() const;
  // Whether this episode has only filled disks, so that all records must stay readable.
  bool has_only_filled_disks() const;
  // Whether this episode has replaced an empty disk of `node` by a copy of the old one.
  bool has_undone_empty_disk(int node) const;

 private:
  using Ending = std::function<void()>;
  enum class Reach : std::uint8_t {
    kNode,     // The other nodes take over.
    kData,     // The same, but only for the victim.
    kDelay,    // All nodes go on.
    kSlow,     // The quorum goes on, but clients may give up.
    kCluster,  // Clients may have to wait.
  };
  struct Kind {
    const char* name;
    Ending (Mishaps::*begin)(Host&);
    Reach reach;
  };
  struct Fault {
    Kind kind;
    int node;
    Ending end = {};
  };

  // A replica must not go back to before a tombstone that has expired.
  bool may_go_back() const { return plan_.is_redundant && plan_.tombstone_time > 1h; }
  std::vector<Kind> possible_kinds() const;
  bool spares_majority(const std::vector<Fault>& faults, Reach widest, bool has_three) const;
  void begin(Kind kind, int node);
  void end_last_fault();
  void set_distance(Time distance);
  Ending keep_down(Host& host);
  Ending shut_down(Host& host);
  void await_disk_work(Host& host);
  Ending cut(const std::vector<std::pair<int, int>>& directions);
  Ending delay(Host& host, Time most, Time per_byte);
  Ending on_all(Ending (Mishaps::*begin)(Host&));

  Ending kill(Host& host);
  Ending stop(Host& host);
  Ending restart(Host& host);
  Ending restart_all(Host&);
  Ending freeze(Host& host);
  Ending stall_thread(Host& host);
  Ending jump_clock(Host& host);
  Ending power_cut(Host& host);
  Ending blackout(Host&);
  Ending isolate(Host& host);
  Ending one_way_cut(Host& host);
  Ending sever_connections(Host& host);
  Ending late_packets(Host& host);
  Ending late_join(Host& host);
  Ending leaked_connections(Host& host);
  Ending no_descriptors(Host& host);
  Ending slow_network(Host& host);
  Ending clogged_network(Host& host);
  Ending slow_disk(Host& host);
  Ending slow_writes(Host& host);
  Ending hung_disk(Host& host);
  Ending full_disk(Host& host);
  Ending scarce_space(Host& host);
  Ending failed_disk(Host& host);
  Ending failed_write(Host& host);
  Ending absent_store(Host&);
  Ending empty_disk(Host& host);
  Ending old_copy(Host& host);
  Ending damage(Host& host);

  const Plan& plan_;
  Hosts& hosts_;
  Disk& store_;
  History& history_;
  Dice& dice_ = scheduler().dice();
  std::vector<Kind> kinds_;  // of this episode
  std::vector<Fault> lasting_;
  std::vector<Fault> of_episode_;
  std::map<int, int> downs_;  // how many faults keep each node down
  int victim_ = 0;
  Time distance_{};  // the longest delay between healthy nodes in this episode
  // The background check may find damage late, so the node stays the victim.
  bool has_damaged_ = false;
  std::map<int, std::map<std::string, Buffer>> backups_;
};

}  // namespace barnabas::node::simulation
