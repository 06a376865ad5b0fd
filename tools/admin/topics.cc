#include "tools/admin/topics.h"

#include <algorithm>

#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_topic_partitions_request.h"
#include "protocol/messages/describe_topic_partitions_response.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"
#include "protocol/messages/list_config_resources_request.h"
#include "protocol/messages/list_config_resources_response.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

// The operations of IncrementalAlterConfigs.
enum class ConfigOperation : std::int8_t { kSet = 0, kDelete = 1 };

void sort(std::vector<Topic>& topics) {
  std::ranges::sort(topics, {}, &Topic::name);
  for (Topic& topic : topics) std::ranges::sort(topic.partitions, {}, &Partition::index);
}

std::vector<Topic> ask_for_topics(AdminClient& admin, std::string_view call,
                                  const std::optional<std::vector<std::string>>& names, bool create) {
  return admin.wait<std::vector<Topic>>(call, [&](const auto& asker, auto done) {
    client::find_topics(asker, names, create, std::move(done));
  });
}

// For servers before Kafka 3.8.
std::vector<Topic> describe_with_metadata(AdminClient& admin, const std::vector<std::string>& names) {
  std::vector<Topic> topics = ask_for_topics(admin, "describeTopics", names, false);
  for (const Topic& topic : topics) throw_if_error(protocol::wire(topic.error));
  return topics;
}

// Appends the partitions of a response to those of earlier responses.
void append(std::vector<Topic>& topics, protocol::DescribeTopicPartitionsResponse& response) {
  for (auto& topic : response.topics) {
    throw_if_error(topic.error_code);
    const std::string name = topic.name.value_or("");
    if (topics.empty() || topics.back().name != name)
      topics.push_back({name, topic.topic_id, topic.is_internal, {}});
    for (auto& partition : topic.partitions) {
      topics.back().partitions.push_back({partition.partition_index, partition.leader_id,
                                          std::move(partition.replica_nodes), std::move(partition.isr_nodes),
                                          std::move(partition.eligible_leader_replicas),
                                          std::move(partition.last_known_elr)});
    }
  }
}

}  // namespace

std::vector<Topic> list_topics(AdminClient& admin, bool with_internal) {
  std::vector<Topic> topics = ask_for_topics(admin, "listTopics", std::nullopt, false);
  std::erase_if(topics, [&](const Topic& topic) { return topic.internal && !with_internal; });
  return topics;
}

std::vector<Topic> describe_topics(AdminClient& admin, const std::vector<std::string>& names,
                                   std::int32_t partitions_per_response) {
  std::vector<Topic> topics;
  if (names.empty()) return topics;
  protocol::DescribeTopicPartitionsRequest request;
  request.response_partition_limit = partitions_per_response;
  for (const std::string& name : names) request.topics.emplace_back().name = name;
  std::ranges::sort(request.topics, {}, &protocol::DescribeTopicPartitionsRequest::TopicRequest::name);
  try {
    for (;;) {
      auto response =
          admin.ask<protocol::DescribeTopicPartitionsResponse>("describeTopics", kAnyNode, request);
      append(topics, response);
      if (!response.next_cursor) break;
      const std::string& next = response.next_cursor->topic_name;
      std::erase_if(request.topics, [&next](const auto& topic) { return topic.name < next; });
      protocol::DescribeTopicPartitionsRequest::Cursor cursor;
      cursor.topic_name = next;
      cursor.partition_index = response.next_cursor->partition_index;
      request.cursor = std::move(cursor);
    }
  } catch (const Failure& failure) {
    if (failure.code() != ErrorCode::kUnsupportedVersion) throw;
    topics = describe_with_metadata(admin, names);
  }
  sort(topics);
  return topics;
}

std::optional<Topic> find_topic(AdminClient& admin, const std::string& name, bool create) {
  std::vector<Topic> topics = ask_for_topics(admin, "metadata", std::vector{name}, create);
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
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = kServerTimeoutMs;
  for (const std::string& name : names) request.topics.emplace_back().name = name;
  const auto response = admin.ask<protocol::DeleteTopicsResponse>("deleteTopics", kController, request);
  std::vector<std::pair<std::string, Failure>> errors;
  for (const auto& result : response.responses) {
    if (result.error_code == 0) continue;
    errors.emplace_back(result.name.value_or(""),
                        Failure(protocol::error_from_wire(result.error_code), result.error_message));
  }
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

std::set<std::string> list_config_resources(AdminClient& admin, ConfigResource type) {
  protocol::ListConfigResourcesRequest request;
  request.resource_types.push_back(static_cast<std::int8_t>(type));
  const auto response =
      admin.ask<protocol::ListConfigResourcesResponse>("listConfigResources", kAnyNode, request);
  throw_if_error(response.error_code);
  std::set<std::string> names;
  for (const auto& resource : response.config_resources) names.insert(resource.resource_name);
  return names;
}

void alter_configs(AdminClient& admin, ConfigResource type, const std::string& name,
                   const ConfigChanges& changes) {
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(type);
  resource.resource_name = name;
  const auto add = [&resource](const std::string& key, ConfigOperation operation, const std::string& value) {
    auto& config = resource.configs.emplace_back();
    config.name = key;
    config.config_operation = static_cast<std::int8_t>(operation);
    config.value = value;
  };
  for (const std::string& key : changes.removed) add(key, ConfigOperation::kDelete, "");
  for (const auto& [key, value] : changes.set) add(key, ConfigOperation::kSet, value);
  const bool of_broker =
      (type == ConfigResource::kBroker && !admin.uses_controllers()) || type == ConfigResource::kBrokerLogger;
  const auto id = of_broker ? parse_number<std::int32_t>(name) : std::nullopt;
  const auto response = admin.ask<protocol::IncrementalAlterConfigsResponse>(
      "incrementalAlterConfigs", id ? node(*id) : kController, request);
  for (const auto& result : response.responses) throw_if_error(result.error_code, result.error_message);
}

std::map<std::string, std::vector<ConfigEntry>> describe_configs(AdminClient& admin, ConfigResource type,
                                                                 const std::vector<std::string>& names,
                                                                 bool with_synonyms) {
  std::map<std::string, std::vector<ConfigEntry>> configs;
  if (names.empty()) return configs;
  protocol::DescribeConfigsRequest request;
  request.include_synonyms = with_synonyms;
  for (const std::string& name : names) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(type);
    resource.resource_name = name;
    resource.configuration_keys = std::nullopt;
  }
  const bool of_one_broker =
      type == ConfigResource::kBrokerLogger || (type == ConfigResource::kBroker && !names.front().empty());
  const auto id = of_one_broker ? parse_number<std::int32_t>(names.front()) : std::nullopt;
  auto response =
      admin.ask<protocol::DescribeConfigsResponse>("describeConfigs", id ? node(*id) : kAnyNode, request);
  for (auto& result : response.results) {
    throw_if_error(result.error_code, result.error_message);
    configs[result.resource_name] = std::move(result.configs);
  }
  return configs;
}

}  // namespace barnabas::tools
