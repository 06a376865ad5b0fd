// Topics and their partitions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "common/uuid.h"

namespace barnabas::client {

using Brokers = std::vector<std::int32_t>;

struct Partition {
  std::int32_t index = 0;
  std::int32_t leader = -1;  // -1: none
  Brokers replicas = {};
  Brokers isr = {};
  // ELR (KIP-966); only describe_partitions() tells these two.
  std::optional<Brokers> eligible_leaders = {};
  std::optional<Brokers> last_known_eligible = {};
  std::int32_t leader_epoch = -1;  // -1: unknown
  Brokers offline_replicas = {};
  // For callers that add the result of list_reassignments().
  Brokers adding_replicas = {};
  Brokers removing_replicas = {};
};

struct Topic {
  std::string name;
  Uuid id = {};  // zero with servers before Kafka 2.8
  bool internal = false;
  std::vector<Partition> partitions = {};  // by index
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
};

// The topics with these names, or all; sorted by name. A missing topic has its error. With `create`, the
// server may create missing topics, as it does for producers and consumers; a later call finds them.
AdminCall<std::vector<Topic>> find_topics(const std::optional<std::vector<std::string>>& names,
                                          bool create = false);

// The same together with the brokers of that moment.
struct ClusterTopics {
  ClusterNodes cluster;
  std::vector<Topic> topics;
};
AdminCall<ClusterTopics> find_brokers_and_topics(const std::vector<std::string>& names, bool create = false);

// A part of the partitions of some topics (KIP-966).
struct TopicPage {
  std::vector<Topic> topics;
  std::optional<TopicPartition> next;  // where the next page begins
};
AdminCall<TopicPage> describe_partitions(const std::vector<std::string>& names,
                                         const std::optional<TopicPartition>& from, std::int32_t limit);

struct NewTopic {
  std::string name;
  std::optional<std::int32_t> partitions_count = {};
  std::optional<std::int32_t> replication_factor = {};
  std::vector<Brokers> replicas_assignments =
      {};  // of partition 0, 1, ...; empty: the controller places them
  std::vector<std::pair<std::string, std::string>> configs = {};
  bool validate_only = false;
};
// The partitions have the broker -1 instead of their replicas. Servers before Kafka 2.4 tell no partitions.
AdminCall<Topic> create_topic(const NewTopic& topic);

// Has the topics that could not be deleted.
using TopicErrors = std::vector<std::pair<std::string, Error>>;
AdminCall<TopicErrors> delete_topics(const std::vector<std::string>& names);

struct NewPartitions {
  std::string topic;
  std::int32_t count = 0;                                // with the existing ones
  std::optional<std::vector<Brokers>> assignments = {};  // of the added ones
};
// Fails with the first error of a topic.
AdminCall<void> create_partitions(const std::vector<NewPartitions>& wanted);

}  // namespace barnabas::client
