// Where replicas are, and which of them leads.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "client/admin/topics.h"
#include "protocol/messages/describe_log_dirs_response.h"

namespace barnabas::client {

// Some partitions, or all.
using PartitionChoice = std::optional<std::set<TopicPartition>>;

struct Reassignment {
  Brokers replicas;  // all, including those that are added and removed
  Brokers adding;
  Brokers removing;
};
using Reassignments = std::map<TopicPartition, Reassignment>;
// Those that are not complete.
AdminCall<Reassignments> list_reassignments(const PartitionChoice& partitions = {});
// Begins to move each partition to the brokers. Without brokers, cancels its reassignment.
AdminCall<ByPartition<void>> alter_reassignments(
    const std::map<TopicPartition, std::optional<Brokers>>& partitions,
    bool allows_other_replication_factor = true);

enum class Election : std::int8_t { kPreferred = 0, kUnclean = 1 };
// A partition that has such a leader already gets ELECTION_NOT_NEEDED.
AdminCall<ByPartition<void>> elect_leaders(Election type, const PartitionChoice& partitions);

using LogDir = protocol::DescribeLogDirsResponse::DescribeLogDirsResult;
// A directory that is offline has an error code. Only chosen partitions get their `remote_size`.
AdminCall<std::vector<LogDir>> describe_log_dirs(std::int32_t broker, const PartitionChoice& partitions = {});
// Begins to move replicas to these directories of their broker.
AdminCall<ByPartition<void>> move_to_log_dirs(std::int32_t broker,
                                              const std::map<TopicPartition, std::string>& paths);

}  // namespace barnabas::client
