// Groups and their committed offsets.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "common/bytes.h"
#include "common/topic_partition.h"

namespace barnabas::client {

struct GroupListing {
  std::string id;
  std::string protocol;  // "consumer", "share", ...; empty for a group that only has offsets
  std::string state;
  std::string type;  // "Classic", "Consumer", "Share", "Streams"; empty before Kafka 3.8
  std::int32_t coordinator = -1;
};

// The groups that these brokers coordinate, sorted by id. An empty filter selects all. The error of one
// broker fails the list.
void list_groups(const Admin& admin, const std::vector<Node>& brokers, const std::vector<std::string>& states,
                 const std::vector<std::string>& types, Callback<std::vector<GroupListing>> done);

// For a group of any type.
void delete_group(const Admin& admin, const Coordinator& group, Callback<void> done);

// The sorted partitions in the assignment of a member of a classic group; none if it has another format.
std::vector<TopicPartition> assigned_partitions(ByteView assignment);

struct CommittedOffset {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;  // -1: unknown
  std::string metadata = {};
};
using CommittedOffsets = std::map<TopicPartition, CommittedOffset>;

// For commits of a member of the group.
struct Membership {
  std::string member = {};
  std::int32_t generation = -1;
  std::optional<std::string> instance_id = std::nullopt;
};

// Both fail with the first error of a partition.
void fetch_offsets(const Admin& admin, const Coordinator& group, Callback<CommittedOffsets> done);
void commit_offsets(const Admin& admin, const Coordinator& group, const CommittedOffsets& offsets,
                    const Membership& membership, Callback<void> done);

}  // namespace barnabas::client
