// Reads topics and their partitions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/admin/topics.h"
#include "protocol/messages/describe_configs_response.h"
#include "tools/admin/client.h"

namespace barnabas::tools {

inline constexpr std::int32_t kServerTimeoutMs = 30'000;

using client::Brokers;
using client::Partition;
using client::Topic;

// All topics, sorted by name.
std::vector<Topic> list_topics(AdminClient& admin, bool with_internal);
// The topics, sorted by name. Throws Failure if one does not exist.
std::vector<Topic> describe_topics(AdminClient& admin, const std::vector<std::string>& names,
                                   std::int32_t partitions_per_response = 2000);

// The topic, or nullopt if it does not exist. With `create`, asks the server to create it, as clients that
// write and read do; a later call finds it. Throws Failure for other errors.
std::optional<Topic> find_topic(AdminClient& admin, const std::string& name, bool create);

// Returns the topics that could not be deleted, with the errors.
std::vector<std::pair<std::string, Failure>> delete_topics(AdminClient& admin,
                                                           const std::vector<std::string>& names);

using PartitionsByLeader = std::map<std::int32_t, std::vector<TopicPartition>>;
// The partitions by the id of their leader, sorted. Those without one get an error in `errors`.
PartitionsByLeader by_leader(AdminClient& admin, const std::set<TopicPartition>& partitions,
                             std::map<TopicPartition, Failure>& errors);

enum class ConfigResource : std::int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32
};
enum class ConfigSource : std::int8_t {
  kUnknown = 0,
  kTopic = 1,
  kBroker = 2,
  kDefaultBroker = 3,
  kStaticBroker = 4,
  kDefault = 5,
  kBrokerLogger = 6,
  kClientMetrics = 7,
  kGroup = 8
};
using ConfigEntry = protocol::DescribeConfigsResponse::DescribeConfigsResourceResult;

// The names of the resources of this type that have a configuration.
std::set<std::string> list_config_resources(AdminClient& admin, ConfigResource type);

struct ConfigChanges {
  std::map<std::string, std::string> set;
  std::vector<std::string> removed;
};
// Throws Failure if the server rejects a change.
void alter_configs(AdminClient& admin, ConfigResource type, const std::string& name,
                   const ConfigChanges& changes);

// The configuration of each resource, in the server's order. Throws Failure if the server rejects one.
std::map<std::string, std::vector<ConfigEntry>> describe_configs(AdminClient& admin, ConfigResource type,
                                                                 const std::vector<std::string>& names,
                                                                 bool with_synonyms);

}  // namespace barnabas::tools
