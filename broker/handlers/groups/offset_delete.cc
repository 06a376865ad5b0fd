#include "broker/handlers/groups/apis.h"

#include <string>
#include <unordered_map>

#include "broker/access.h"
#include "broker/refuse_request.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::OffsetDeleteRequest;
using protocol::OffsetDeleteResponse;

// Merges all results of a topic into one entry.
void merge(std::vector<groups::TopicResult>&& deleted, OffsetDeleteResponse& response) {
  std::unordered_map<std::string, std::size_t> places;
  for (std::size_t i = 0; i < response.topics.size(); ++i) places.emplace(response.topics[i].name, i);
  for (auto& from : deleted) {
    const auto [place, is_new] = places.emplace(std::move(from.name), response.topics.size());
    if (is_new) response.topics.emplace_back().name = place->first;
    for (const auto& partition : from.partitions) {
      auto& result = response.topics[place->second].partitions.emplace_back();
      result.partition_index = partition.index;
      result.error_code = static_cast<std::int16_t>(partition.error);
    }
  }
}

}  // namespace

void handle_offset_delete(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          const MetadataCache& metadata, OffsetDeleteRequest&& request,
                          dispatch::Reply<OffsetDeleteResponse> reply) {
  const Access access(context);
  if (!access.allows_group(Operation::kDelete, request.group_id))
    return refuse_request(reply, ErrorCode::kGroupAuthorizationFailed);
  const auto image = metadata.get();
  groups::DeleteOffsetsCommand command;
  command.group_id = std::move(request.group_id);
  OffsetDeleteResponse
      unknown;  // topics and partitions that do not exist or are hidden; first in the response, as in Kafka
  for (const auto& topic : request.topics) {
    const auto found = image->topic(topic.name);
    groups::OffsetsTopic existing{topic.name, Uuid::zero(), {}};
    OffsetDeleteResponse::OffsetDeleteResponseTopic missing;
    missing.name = topic.name;
    const bool may_read = access.allows_topic(Operation::kRead, topic.name);
    for (const auto& partition : topic.partitions) {
      if (may_read && found != nullptr && found->partition(partition.partition_index) != nullptr) {
        existing.partitions.push_back(partition.partition_index);
        continue;
      }
      auto& result = missing.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      result.error_code = protocol::wire(may_read ? ErrorCode::kUnknownTopicOrPartition
                                                  : ErrorCode::kTopicAuthorizationFailed);
    }
    if (!existing.partitions.empty()) command.topics.push_back(std::move(existing));
    if (!missing.partitions.empty()) unknown.topics.push_back(std::move(missing));
  }
  groups.delete_offsets(std::move(command), [unknown = std::move(unknown), reply = std::move(reply)](
                                                groups::DeleteOffsetsReply&& deleted) mutable {
    OffsetDeleteResponse response;
    response.error_code = static_cast<std::int16_t>(deleted.error);
    if (deleted.error != ErrorCode::kNone) return reply.send(response);
    response.topics = std::move(unknown.topics);
    merge(std::move(deleted.topics), response);
    reply.send(response);
  });
}

}  // namespace barnabas::broker
