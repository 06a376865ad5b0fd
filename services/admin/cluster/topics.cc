#include "services/admin/cluster/topics.h"

#include <algorithm>
#include <functional>
#include <optional>

#include "client/admin/topics.h"
#include "protocol/messages/create_partitions_request.h"
#include "protocol/messages/create_partitions_response.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::ErrorCode;
using Topics = std::vector<TopicInfo>;

TopicInfo info_of(client::Topic&& topic) {
  TopicInfo info;
  info.name = std::move(topic.name);
  info.topic_id = topic.id.to_string();
  info.internal = topic.internal;
  for (client::Partition& partition : topic.partitions) {
    PartitionInfo& shown = info.partitions.emplace_back();
    shown.partition = partition.index;
    shown.leader = partition.leader;
    shown.replicas = std::move(partition.replicas);
    shown.in_sync_replicas = std::move(partition.isr);
  }
  return info;
}

// Sorted by name, without topics that do not exist.
Outcome<Topics> read(Pending<std::vector<client::Topic>> pending) {
  auto found = pending.get();
  if (!found) return unexpected(std::move(found.error()));
  Topics infos;
  for (client::Topic& topic : *found) {
    const ErrorCode error = topic.error;
    if (error == ErrorCode::kUnknownTopicOrPartition || error == ErrorCode::kInvalidTopicException) continue;
    if (error != ErrorCode::kNone && error != ErrorCode::kLeaderNotAvailable) return refuse(error);
    infos.push_back(info_of(std::move(topic)));
  }
  return infos;
}

Pending<std::vector<client::Topic>> ask(Requester& requester,
                                        const std::optional<std::vector<std::string>>& names) {
  return requester.begin<std::vector<client::Topic>>(
      [&](const auto& admin, auto done) { client::find_topics(admin, names, false, std::move(done)); });
}

void add_reassignments(const protocol::ListPartitionReassignmentsResponse& response, Topics& topics) {
  for (const auto& topic : response.topics) {
    const auto info = std::ranges::lower_bound(topics, topic.name, {}, &TopicInfo::name);
    if (info == topics.end() || info->name != topic.name) continue;
    for (const auto& partition : topic.partitions) {
      const auto shown =
          std::ranges::find(info->partitions, partition.partition_index, &PartitionInfo::partition);
      if (shown == info->partitions.end()) continue;
      shown->adding_replicas = partition.adding_replicas;
      shown->removing_replicas = partition.removing_replicas;
    }
  }
}

Outcome<Topics> with_reassignments(Requester& requester,
                                   const std::optional<std::vector<std::string>>& names) {
  protocol::ListPartitionReassignmentsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(requester.time_left().count());
  auto moves = requester.to_controller<protocol::ListPartitionReassignmentsResponse>(std::move(request));
  auto topics = read(ask(requester, names));
  if (!topics) return topics;
  const auto response = moves.get();
  if (!response) {
    // Brokers before Kafka 2.4 lack this request.
    if (response.error().kind == BackendError::Kind::kUnsupported) return topics;
    return unexpected(response.error());
  }
  if (const ErrorCode error = protocol::error_from_wire(response->error_code); error != ErrorCode::kNone)
    return refuse(error, response->error_message.value_or(""));
  add_reassignments(*response, *topics);
  return topics;
}

// `partitions`: at least so many; 0: the topic is gone.
void await_topic(Requester& requester, const std::string& name, std::size_t partitions) {
  await_change(requester, std::chrono::seconds(5), [&](Requester& at) -> Outcome<bool> {
    const auto found = find_topics(at, {name});
    if (!found) return unexpected(found.error());
    if (partitions == 0) return found->empty();
    return !found->empty() && found->front().partitions.size() >= partitions;
  });
}

Outcome<Done> done_unless(std::int16_t code, const std::optional<std::string>& message) {
  if (code != 0) return refuse(code, message);
  return Done{};
}

protocol::CreateTopicsRequest request_for(const NewTopic& topic) {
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
  return request;
}

}  // namespace

std::optional<TopicPartition> first_offline(const Topics& topics) {
  for (const TopicInfo& topic : topics)
    for (const PartitionInfo& partition : topic.partitions)
      if (partition.leader < 0) return TopicPartition{topic.name, partition.partition};
  return std::nullopt;
}

Outcome<Topics> topics(Requester& requester) {
  return with_reassignments(requester, std::nullopt);
}

Outcome<TopicInfo> topic(Requester& requester, const std::string& name) {
  auto found = with_reassignments(requester, std::vector{name});
  if (!found) return unexpected(std::move(found.error()));
  if (found->empty()) return refuse(ErrorCode::kUnknownTopicOrPartition);
  return std::move(found->front());
}

Outcome<Topics> describe_topics(Requester& requester, const std::optional<std::vector<std::string>>& names,
                                Reassignments reassignments) {
  return reassignments == Reassignments::kIncluded ? with_reassignments(requester, names)
                                                   : read(ask(requester, names));
}

Outcome<Topics> find_topics(Requester& requester, const std::vector<std::string>& names) {
  return read(ask(requester, names));
}

Outcome<TopicInfo> create_topic(Requester& requester, const NewTopic& topic) {
  protocol::CreateTopicsRequest request = request_for(topic);
  request.timeout_ms = static_cast<std::int32_t>(requester.time_left().count());
  const auto response = requester.to_controller<protocol::CreateTopicsResponse>(std::move(request)).get();
  if (!response) return unexpected(response.error());
  if (response->topics.empty()) return refuse(ErrorCode::kUnknownServerError);
  const auto& created = response->topics.front();
  if (const auto done = done_unless(created.error_code, created.error_message); !done)
    return unexpected(done.error());
  TopicInfo info;
  info.name = topic.name;
  info.topic_id = created.topic_id.to_string();
  info.internal = std::ranges::count(kInternalTopics, topic.name) > 0;
  for (std::int32_t number = 0; number < created.num_partitions; ++number) {
    PartitionInfo& partition = info.partitions.emplace_back();
    partition.partition = number;
    partition.replicas.assign(static_cast<std::size_t>(std::max<int>(created.replication_factor, 0)), -1);
  }
  if (!topic.validate_only && !info.partitions.empty())
    await_topic(requester, topic.name, info.partitions.size());
  return info;
}

Outcome<Done> delete_topic(Requester& requester, const std::string& name) {
  protocol::DeleteTopicsRequest request;
  request.topic_names.push_back(name);
  request.timeout_ms = static_cast<std::int32_t>(requester.time_left().count());
  constexpr std::int16_t kLastWithNames = 5;
  const auto response =
      requester.to_controller<protocol::DeleteTopicsResponse>(std::move(request), kLastWithNames).get();
  if (!response) return unexpected(response.error());
  if (response->responses.empty()) return refuse(ErrorCode::kUnknownServerError);
  const auto& deleted = response->responses.front();
  auto done = done_unless(deleted.error_code, deleted.error_message);
  if (done) await_topic(requester, name, 0);
  return done;
}

Outcome<Done> create_partitions(Requester& requester, const std::string& name, std::int32_t count) {
  protocol::CreatePartitionsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(requester.time_left().count());
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.count = count;
  topic.assignments.reset();
  const auto response = requester.to_controller<protocol::CreatePartitionsResponse>(std::move(request)).get();
  if (!response) return unexpected(response.error());
  if (response->results.empty()) return refuse(ErrorCode::kUnknownServerError);
  const auto& result = response->results.front();
  auto done = done_unless(result.error_code, result.error_message);
  if (done) await_topic(requester, name, static_cast<std::size_t>(count));
  return done;
}

}  // namespace barnabas::admin::cluster
