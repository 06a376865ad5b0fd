#include <algorithm>
#include <set>

#include "client/admin/replicas.h"
#include "common/topic_partition.h"
#include "tools/admin/topics.h"
#include "tools/commands/topics.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using client::Reassignment;
using client::Reassignments;

Reassignments list_reassignments(AdminClient& admin, const std::vector<Topic>& topics) {
  std::set<TopicPartition> partitions;
  for (const Topic& topic : topics)
    for (const Partition& partition : topic.partitions) partitions.insert({topic.name, partition.index});
  try {
    if (!topics.empty()) return admin.call(client::list_reassignments(partitions));
  } catch (const Failure& failure) {
    if (failure.code() != protocol::ErrorCode::kUnsupportedVersion &&
        failure.code() != protocol::ErrorCode::kClusterAuthorizationFailed)
      throw;
  }
  return {};
}

// The replicas without those that a reassignment is adding.
std::size_t replication_factor(const Partition& partition, const Reassignment* reassignment) {
  const auto changes = [reassignment](std::int32_t id) {
    return std::ranges::count(reassignment->adding, id) > 0 ||
           std::ranges::count(reassignment->removing, id) > 0;
  };
  if (reassignment == nullptr || std::ranges::none_of(partition.replicas, changes))
    return partition.replicas.size();
  return reassignment->replicas.size() - reassignment->adding.size();
}

bool is_default(const ConfigEntry& entry) {
  return entry.config_source == static_cast<std::int8_t>(ConfigSource::kDefault);
}

std::string text_of(const Topic& topic, std::size_t replicas, const std::vector<ConfigEntry>& configs) {
  std::vector<std::string> overrides;
  for (const ConfigEntry& entry : configs)
    if (!is_default(entry)) overrides.push_back(concat(entry.name, "=", entry.value.value_or("null")));
  return concat("Topic: ", topic.name, topic.id.is_zero() ? "" : concat("\tTopicId: ", topic.id),
                "\tPartitionCount: ", topic.partitions.size(), "\tReplicationFactor: ", replicas,
                "\tConfigs: ", joined(overrides), "\n");
}

std::string text_of(const Topic& topic, const Partition& partition, const Reassignment* reassignment) {
  const auto list = [](const std::optional<Brokers>& ids) { return ids ? joined(*ids) : "N/A"; };
  std::string changes;
  if (reassignment != nullptr) {
    changes = concat("\tAdding Replicas: ", joined(reassignment->adding),
                     "\tRemoving Replicas: ", joined(reassignment->removing));
  }
  return concat("\tTopic: ", topic.name, "\tPartition: ", partition.index,
                "\tLeader: ", partition.leader < 0 ? "none" : concat(partition.leader),
                "\tReplicas: ", joined(partition.replicas), "\tIsr: ", joined(partition.isr), changes,
                "\tElr: ", list(partition.eligible_leaders),
                "\tLastKnownElr: ", list(partition.last_known_eligible), "\n");
}

// The reports that limit the partitions; without one, all are printed.
class Reports {
 public:
  Reports(AdminClient& admin, const Options& options) : options_(options) {
    if (options.has("unavailable-partitions"))
      for (const client::Node& node : admin.nodes().nodes) live_.insert(node.id);
  }
  bool any() const {
    return options_.has_any({"under-replicated-partitions", "unavailable-partitions",
                             "under-min-isr-partitions", "at-min-isr-partitions"});
  }
  bool include(const Partition& partition, std::size_t replicas,
               const std::vector<ConfigEntry>& configs) const {
    if (!any()) return true;
    const auto entry = std::ranges::find(configs, "min.insync.replicas", &ConfigEntry::name);
    const std::size_t least =
        entry == configs.end() ? 1 : parse_number<std::size_t>(entry->value.value_or("")).value_or(1);
    const std::size_t in_sync = partition.isr.size();
    const bool has_leader = partition.leader >= 0;
    return (options_.has("under-replicated-partitions") && replicas > in_sync) ||
           (options_.has("unavailable-partitions") && !live_.contains(partition.leader)) ||
           (options_.has("under-min-isr-partitions") && (!has_leader || in_sync < least)) ||
           (options_.has("at-min-isr-partitions") && in_sync == least);
  }

 private:
  const Options& options_;
  std::set<std::int32_t> live_;
};

// The topic with this id, from the list of topics. As with Kafka's tool, its eligible leaders are unknown.
std::vector<Topic> find_by_id(AdminClient& admin, const Options& options, const Uuid& id) {
  std::vector<Topic> topics = list_topics(admin, !options.has("exclude-internal"));
  std::erase_if(topics, [&id](const Topic& topic) { return topic.id != id; });
  if (topics.empty() && !options.has("if-exists"))
    throw illegal_argument("TopicId '", id, "' does not exist as expected");
  return topics;
}

std::vector<Topic> topics_to_describe(AdminClient& admin, const Options& options) {
  if (const auto text = options.optional("topic-id")) {
    const auto id = Uuid::parse(*text);
    if (!id) {
      throw illegal_argument("Input string `", *text, "` is not the base64 text of a topic id");
    }
    if (!id->is_zero()) return find_by_id(admin, options, *id);
  }
  const auto limit = options.number<std::int32_t>("partition-size-limit-per-response").value_or(2000);
  return describe_topics(admin, chosen_topics(admin, options, true), limit);
}

}  // namespace

void print_topic_descriptions(AdminClient& admin, const Options& options) {
  const std::vector<Topic> topics = topics_to_describe(admin, options);
  std::vector<std::string> names;
  for (const Topic& topic : topics) names.push_back(topic.name);
  const auto configs = describe_configs(admin, ConfigType::kTopic, names, false);
  const Reassignments reassignments = list_reassignments(admin, topics);
  const Reports reports(admin, options);
  const bool only_overrides = options.has("topics-with-overrides");
  const auto reassignment_of = [&](const Topic& topic, const Partition& partition) {
    const auto found = reassignments.find({topic.name, partition.index});
    return found == reassignments.end() ? nullptr : &found->second;
  };
  for (const Topic& topic : topics) {
    const std::vector<ConfigEntry>& entries = configs.at(topic.name);
    if (!reports.any() && !topic.partitions.empty() &&
        !(only_overrides && std::ranges::all_of(entries, is_default))) {
      const Partition& first = topic.partitions.front();
      print(text_of(topic, replication_factor(first, reassignment_of(topic, first)), entries));
    }
    if (only_overrides) continue;
    for (const Partition& partition : topic.partitions) {
      const Reassignment* reassignment = reassignment_of(topic, partition);
      if (reports.include(partition, replication_factor(partition, reassignment), entries))
        print(text_of(topic, partition, reassignment));
    }
  }
}

}  // namespace barnabas::tools
