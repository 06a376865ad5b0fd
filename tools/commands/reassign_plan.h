// What kafka-reassign-partitions computes without a cluster: JSON files, proposals and throttles.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/metadata.h"
#include "common/random.h"
#include "common/topic_partition.h"
#include "tools/admin/reassignments.h"

namespace barnabas::tools {

using Assignment = std::map<TopicPartition, Brokers>;

// The content of --reassignment-json-file.
struct ReassignmentFile {
  std::vector<std::pair<TopicPartition, Brokers>> partitions;
  std::map<Replica, std::string> log_dirs;  // without replicas that may be in any directory

  // Throws Failure if nothing is to be done or if something is listed twice.
  void check() const;
  Assignment assignment() const { return {partitions.begin(), partitions.end()}; }
  std::set<TopicPartition> names() const;
};
// Throw Failure if the text has another form.
ReassignmentFile parse_reassignment(const std::string& text);
std::vector<std::string> parse_topics_to_move(const std::string& text);
// Replicas without a log directory may be in any.
std::string reassignment_json(const Assignment& assignment,
                              const std::map<Replica, std::string>& log_dirs = {});

// Balances the partitions over the brokers with few moves. `stored` gives the sizes. Ties are broken at
// random, because the load of other topics is unknown. Throws Failure if there are fewer brokers than
// replicas.
Assignment propose_assignment(const Assignment& current, const std::vector<client::Node>& brokers,
                              Random& random, const std::map<Replica, ReplicaLogDirs>& stored = {});

// Where a partition is copied from and to.
struct PartitionMove {
  std::set<std::int32_t> sources;
  std::set<std::int32_t> destinations;
};
using PartitionMoves = std::map<TopicPartition, PartitionMove>;
// Of the reassignments under way and the proposed ones.
PartitionMoves moves_of(const std::map<TopicPartition, client::Reassignment>& ongoing,
                        const Assignment& proposed, const Assignment& current);
// The throttled replicas of each topic: "0:1,0:2" for the replicas of partition 0 on the brokers 1 and 2.
struct ThrottledReplicas {
  std::string leaders;
  std::string followers;
};
std::map<std::string, ThrottledReplicas> throttled_replicas(const PartitionMoves& moves);

}  // namespace barnabas::tools
