// Reads topics and their partitions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/admin/configs.h"
#include "client/admin/topics.h"
#include "tools/admin/client.h"

namespace barnabas::tools {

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

using client::ConfigEntry;
using client::ConfigSource;
using client::ConfigType;

struct ConfigChanges {
  std::map<std::string, std::string> set;
  std::vector<std::string> removed;
};
// Throws Failure if the server rejects a change.
void alter_configs(AdminClient& admin, ConfigType type, const std::string& name,
                   const ConfigChanges& changes);

// The configuration of each resource, in the server's order. Throws Failure if the server rejects one.
std::map<std::string, std::vector<ConfigEntry>> describe_configs(AdminClient& admin, ConfigType type,
                                                                 const std::vector<std::string>& names,
                                                                 bool with_synonyms);

}  // namespace barnabas::tools
