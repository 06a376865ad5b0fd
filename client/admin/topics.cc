#include "client/admin/topics.h"

#include <algorithm>

#include "client/admin/gathering.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"

namespace barnabas::client {
namespace {

Result<std::vector<Topic>, Error> topics_in(protocol::MetadataResponse& response) {
  std::vector<Topic> topics;
  for (auto& topic : response.topics) {
    Topic& found = topics.emplace_back(Topic{topic.name.value_or(""),
                                             topic.topic_id,
                                             topic.is_internal,
                                             {},
                                             protocol::error_from_wire(topic.error_code)});
    for (auto& partition : topic.partitions) {
      found.partitions.push_back({partition.partition_index, partition.leader_id,
                                  std::move(partition.replica_nodes), std::move(partition.isr_nodes)});
    }
    std::ranges::sort(found.partitions, {}, &Partition::index);
  }
  std::ranges::sort(topics, {}, &Topic::name);
  return topics;
}

void add_offsets(const protocol::ListOffsetsRequest& request,
                 const Result<protocol::ListOffsetsResponse, Error>& response, FoundOffsets& offsets) {
  const Error missing =
      response ? Error{Error::Kind::kMalformedResponse, "ListOffsets lacks a partition"} : response.error();
  for (const auto& topic : request.topics)
    for (const auto& partition : topic.partitions)
      offsets.emplace(TopicPartition{topic.name, partition.partition_index}, unexpected(missing));
  if (!response) return;
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      const auto asked = offsets.find({topic.name, partition.partition_index});
      if (asked == offsets.end()) continue;
      asked->second = partition.offset;
      if (partition.error_code != 0) asked->second = refusal(partition.error_code);
    }
  }
}

}  // namespace

void find_topics(const Admin& admin, const std::optional<std::vector<std::string>>& names, bool create,
                 Callback<std::vector<Topic>> done) {
  protocol::MetadataRequest request;
  // Versions before 4 can only say "yes", which has no effect without names.
  request.allow_auto_topic_creation = create || !names;
  if (names) {
    for (const std::string& name : *names) request.topics->emplace_back().name = name;
  } else {
    request.topics.reset();
  }
  admin.ask_for<protocol::MetadataResponse>(Target{}, std::move(request), topics_in, std::move(done));
}

void list_offsets(const Admin& admin, const Leaders& partitions, std::int64_t timestamp_ms,
                  bool committed_only, Callback<FoundOffsets> done) {
  std::map<std::int32_t, protocol::ListOffsetsRequest> requests;  // by leader
  for (const auto& [partition, leader] : partitions) {
    protocol::ListOffsetsRequest& request = requests[leader];
    request.replica_id = -1;
    request.isolation_level = committed_only ? 1 : 0;
    request.timeout_ms = 30'000;
    if (request.topics.empty() || request.topics.back().name != partition.topic)
      request.topics.emplace_back().name = partition.topic;
    auto& wanted = request.topics.back().partitions.emplace_back();
    wanted.partition_index = partition.partition;
    wanted.timestamp = timestamp_ms;
  }
  const auto all = std::make_shared<Gathering<FoundOffsets>>(std::move(done));
  for (const auto& [leader, request] : requests) {
    admin.ask<protocol::ListOffsetsResponse>(
        Target{Target::Kind::kNode, leader}, request,
        [all, asked = request](const Result<protocol::ListOffsetsResponse, Error>& response) {
          all->add([&](FoundOffsets& offsets) { add_offsets(asked, response, offsets); });
        });
  }
}

}  // namespace barnabas::client
