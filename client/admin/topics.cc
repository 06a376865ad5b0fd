#include "client/admin/topics.h"

#include <algorithm>

#include "client/admin/first_error.h"
#include "protocol/messages/create_partitions_request.h"
#include "protocol/messages/create_partitions_response.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/describe_topic_partitions_request.h"
#include "protocol/messages/describe_topic_partitions_response.h"

namespace barnabas::client {
namespace {

// For Metadata and DescribeTopicPartitions, whose fields have the same names.
template <class Response>
std::vector<Topic> topics_in(Response& response) {
  std::vector<Topic> topics;
  for (auto& topic : response.topics) {
    Topic& found = topics.emplace_back(Topic{topic.name.value_or(""), topic.topic_id, topic.is_internal});
    found.error = protocol::error_from_wire(topic.error_code);
    for (auto& partition : topic.partitions) {
      Partition& added = found.partitions.emplace_back(
          Partition{partition.partition_index, partition.leader_id, std::move(partition.replica_nodes),
                    std::move(partition.isr_nodes)});
      added.leader_epoch = partition.leader_epoch;
      added.offline_replicas = std::move(partition.offline_replicas);
      if constexpr (requires { partition.last_known_elr; }) {
        added.eligible_leaders = std::move(partition.eligible_leader_replicas);
        added.last_known_eligible = std::move(partition.last_known_elr);
      }
    }
    std::ranges::sort(found.partitions, {}, &Partition::index);
  }
  std::ranges::sort(topics, {}, &Topic::name);
  return topics;
}

Result<Topic, Error> created_topic(const protocol::CreateTopicsResponse& response) {
  if (response.topics.empty())
    return unexpected(Error{Error::Kind::kMalformedResponse, "CreateTopics lacks the topic"});
  const auto& created = response.topics.front();
  Topic topic{created.name, created.topic_id};
  const Brokers unknown(static_cast<std::size_t>(std::max<int>(created.replication_factor, 0)), -1);
  for (std::int32_t index = 0; created.error_code == 0 && index < created.num_partitions; ++index)
    topic.partitions.push_back({index, -1, unknown});
  return outcome_of(created, std::move(topic));
}

}  // namespace

AdminCall<std::vector<Topic>> find_topics(const std::optional<std::vector<std::string>>& names, bool create) {
  return admin_call<protocol::MetadataResponse>(
      names ? "describeTopics" : "listTopics", kAnyNode, metadata_request(names, create),
      [](auto& response) -> Result<std::vector<Topic>, Error> { return topics_in(response); });
}

AdminCall<ClusterTopics> find_brokers_and_topics(const std::vector<std::string>& names, bool create) {
  return admin_call<protocol::MetadataResponse>("describeTopics", kAnyNode, metadata_request(names, create),
                                                [](auto& response) -> Result<ClusterTopics, Error> {
                                                  return ClusterTopics{nodes_in(response),
                                                                       topics_in(response)};
                                                });
}

AdminCall<TopicPage> describe_partitions(const std::vector<std::string>& names,
                                         const std::optional<TopicPartition>& from, std::int32_t limit) {
  protocol::DescribeTopicPartitionsRequest request;
  request.response_partition_limit = limit;
  for (const std::string& name : names)
    if (!from || name >= from->topic) request.topics.emplace_back().name = name;
  std::ranges::sort(request.topics, {}, &protocol::DescribeTopicPartitionsRequest::TopicRequest::name);
  if (from) {
    protocol::DescribeTopicPartitionsRequest::Cursor cursor;
    cursor.topic_name = from->topic;
    cursor.partition_index = from->partition;
    request.cursor = std::move(cursor);
  }
  const auto read = [](auto& response) -> Result<TopicPage, Error> {
    TopicPage page{topics_in(response), {}};
    if (const auto& next = response.next_cursor) page.next = {next->topic_name, next->partition_index};
    return page;
  };
  return admin_call<protocol::DescribeTopicPartitionsResponse>("describeTopics", kAnyNode, std::move(request),
                                                               read);
}

AdminCall<Topic> create_topic(const NewTopic& topic) {
  protocol::CreateTopicsRequest request;
  request.validate_only = topic.validate_only;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic.name;
  wanted.num_partitions = topic.partitions_count.value_or(-1);
  // Values that do not fit are clamped; they exceed any number of brokers and are rejected anyway.
  wanted.replication_factor =
      static_cast<std::int16_t>(std::clamp(topic.replication_factor.value_or(-1), -2, INT16_MAX + 0));
  for (const auto& brokers : topic.replicas_assignments) {
    auto& assignment = wanted.assignments.emplace_back();
    assignment.partition_index = static_cast<std::int32_t>(wanted.assignments.size()) - 1;
    assignment.broker_ids = brokers;
  }
  for (const auto& [name, value] : topic.configs) {
    auto& config = wanted.configs.emplace_back();
    config.name = name;
    config.value = value;
  }
  return admin_call<protocol::CreateTopicsResponse>("createTopics", kController, std::move(request),
                                                    created_topic);
}

AdminCall<TopicErrors> delete_topics(const std::vector<std::string>& names) {
  constexpr std::int16_t kLastWithNames = 5;
  protocol::DeleteTopicsRequest request;
  request.topic_names = names;
  const auto read = [](const auto& response) -> Result<TopicErrors, Error> {
    TopicErrors errors;
    for (const auto& result : response.responses)
      if (result.error_code != 0) errors.emplace_back(result.name.value_or(""), outcome_of(result).error());
    return errors;
  };
  return admin_call<protocol::DeleteTopicsResponse>("deleteTopics", kController, std::move(request), read,
                                                    kLastWithNames);
}

AdminCall<void> create_partitions(const std::vector<NewPartitions>& wanted) {
  protocol::CreatePartitionsRequest request;
  for (const NewPartitions& one : wanted) {
    auto& topic = request.topics.emplace_back();
    topic.name = one.topic;
    topic.count = one.count;
    topic.assignments.reset();
    if (!one.assignments) continue;
    topic.assignments.emplace();
    for (const Brokers& brokers : *one.assignments) topic.assignments->emplace_back().broker_ids = brokers;
  }
  return admin_call<protocol::CreatePartitionsResponse>(
      "createPartitions", kController, std::move(request),
      [](const auto& response) { return first_error_in(response.results); });
}

}  // namespace barnabas::client
