#include "tools/admin/topics.h"

#include <algorithm>

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

// Appends the partitions of a page to those of earlier pages.
void append(std::vector<Topic>& topics, std::vector<Topic> page) {
  for (Topic& topic : page) {
    throw_if_error(protocol::wire(topic.error));
    if (topics.empty() || topics.back().name != topic.name)
      topics.push_back(std::move(topic));
    else
      std::ranges::move(topic.partitions, std::back_inserter(topics.back().partitions));
  }
}

}  // namespace

std::vector<Topic> list_topics(AdminClient& admin, bool with_internal) {
  std::vector<Topic> topics = admin.call(client::find_topics(std::nullopt));
  std::erase_if(topics, [&](const Topic& topic) { return topic.internal && !with_internal; });
  return topics;
}

std::vector<Topic> describe_topics(AdminClient& admin, const std::vector<std::string>& names,
                                   std::int32_t partitions_per_response) {
  std::vector<Topic> topics;
  if (names.empty()) return topics;
  try {
    std::optional<TopicPartition> next;
    do {
      client::TopicPage page = admin.call(client::describe_partitions(names, next, partitions_per_response));
      append(topics, std::move(page.topics));
      next = std::move(page.next);
    } while (next);
  } catch (const Failure& failure) {
    if (failure.code() != ErrorCode::kUnsupportedVersion) throw;
    append(topics, admin.call(client::find_topics(names)));  // before Kafka 3.8
  }
  return topics;
}

std::optional<Topic> find_topic(AdminClient& admin, const std::string& name, bool create) {
  auto call = client::find_topics(std::vector{name}, create);
  call.name = "metadata";
  std::vector<Topic> topics = admin.call(std::move(call));
  if (topics.empty()) return std::nullopt;
  const ErrorCode error = topics.front().error;
  if (error == ErrorCode::kUnknownTopicOrPartition || error == ErrorCode::kLeaderNotAvailable)
    return std::nullopt;
  if (error == ErrorCode::kInvalidTopicException)
    throw Failure(error, concat("Invalid topics: [", name, "]"));
  throw_if_error(protocol::wire(error));
  return std::move(topics.front());
}

std::vector<std::pair<std::string, Failure>> delete_topics(AdminClient& admin,
                                                           const std::vector<std::string>& names) {
  std::vector<std::pair<std::string, Failure>> errors;
  for (const auto& [name, error] : admin.call(client::delete_topics(names)))
    errors.emplace_back(name, failure_of(error));
  return errors;
}

PartitionsByLeader by_leader(AdminClient& admin, const std::set<TopicPartition>& partitions,
                             std::map<TopicPartition, Failure>& errors) {
  std::set<std::string> names;
  for (const TopicPartition& partition : partitions) names.insert(partition.topic);
  std::map<TopicPartition, std::int32_t> leaders;
  for (const Topic& topic : describe_topics(admin, {names.begin(), names.end()}))
    for (const Partition& partition : topic.partitions)
      leaders[{topic.name, partition.index}] = partition.leader;
  PartitionsByLeader out;
  for (const TopicPartition& partition : partitions) {
    const auto leader = leaders.find(partition);
    if (leader == leaders.end())
      errors.emplace(partition, Failure(ErrorCode::kUnknownTopicOrPartition));
    else if (leader->second < 0)
      errors.emplace(partition, Failure(ErrorCode::kLeaderNotAvailable));
    else
      out[leader->second].push_back(partition);
  }
  return out;
}

void alter_configs(AdminClient& admin, ConfigType type, const std::string& name,
                   const ConfigChanges& changes) {
  std::vector<client::ConfigChange> all;
  for (const std::string& key : changes.removed) all.push_back({key});
  for (const auto& [key, value] : changes.set) all.push_back({key, value});
  const bool is_for_controller = type == ConfigType::kBroker && admin.uses_controllers();
  admin.call(client::alter_configs({type, name}, all, false,
                                   is_for_controller ? std::optional(kController) : std::nullopt));
}

std::map<std::string, std::vector<ConfigEntry>> describe_configs(AdminClient& admin, ConfigType type,
                                                                 const std::vector<std::string>& names,
                                                                 bool with_synonyms) {
  std::map<std::string, std::vector<ConfigEntry>> configs;
  if (names.empty()) return configs;
  std::vector<client::ConfigResource> resources;
  for (const std::string& name : names) resources.push_back({type, name});
  for (auto& [resource, entries] : admin.call(client::describe_configs(resources, {with_synonyms})))
    configs[resource.name] = value_of(std::move(entries));
  return configs;
}

}  // namespace barnabas::tools
