// Examines the cluster as a whole. Each method throws a Setback while the state can still become right.
#pragma once

#include "node/simulation/clients/workload.h"
#include "node/simulation/host.h"

namespace barnabas::node::simulation {

class Inspector {
 public:
  Inspector(Scene scene, Hosts& hosts, Client& client)
      : plan_(scene.plan), history_(scene.history), hosts_(hosts), client_(client) {}

  // All nodes are ready, and all voters and replicas are in sync. Returns the number of voters.
  std::size_t require_whole();
  // The leader shows consumers the offsets below `end`.
  void require_readable(const Partition& partition, std::int64_t end);
  void require_preferred_leaders();

  // The next ones are for the time after the last write.
  // Reads the whole partition from each replica.
  void read_replicas(const Partition& partition);
  void read_offset(Transaction& transaction);
  // No disk has a replica that was moved away or deleted, and the metadata logs agree.
  void read_disks();
  // Logs the files of the partitions that the text names, record by record.
  void show_records(const std::string& text);

 private:
  Ledger::LastValues read_replica(const Partition& partition, int node, std::int64_t start, std::int64_t end);

  const Plan& plan_;
  History& history_;
  Hosts& hosts_;
  Client& client_;
};

}  // namespace barnabas::node::simulation
