#include "broker/handlers/groups/apis.h"

#include "broker/access.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;

constexpr std::int16_t kFirstVersionWithGroupNotFound = 9;
constexpr std::int16_t kFirstCommitWithTopicIds = 10;

// The command for the coordinator, and the response with a place for each of its results.
struct Split {
  struct Place {
    std::size_t topic;
    std::vector<std::size_t> partitions;
  };
  groups::CommitCommand command;
  std::vector<Place> places;  // parallel to command.topics
  OffsetCommitResponse response;
};

std::shared_ptr<const controller::TopicImage> topic_of(
    const controller::MetadataImage& image, const OffsetCommitRequest::OffsetCommitRequestTopic& topic,
    std::int16_t version) {
  return version >= kFirstCommitWithTopicIds ? image.topic(topic.topic_id) : image.topic(topic.name);
}

// Adds existing partitions to the command. For others, sets the error in the response.
void split_topic(const controller::MetadataImage& image, const Access& access,
                 OffsetCommitRequest::OffsetCommitRequestTopic&& topic, std::int16_t version, Split& split) {
  const auto found = topic_of(image, topic, version);
  auto& answer = split.response.topics.emplace_back();
  answer.name = topic.name;
  answer.topic_id = topic.topic_id;
  const bool by_id = version >= kFirstCommitWithTopicIds;
  const bool is_unknown_id = by_id && found == nullptr;
  const bool may_read =
      is_unknown_id || access.allows_topic(Operation::kRead, by_id ? found->name : topic.name);
  groups::CommitTopic commit;
  if (found != nullptr) {
    // Also for requests by name, so that a new topic of this name does not get the offsets.
    commit.topic_id = found->id;
    commit.name = found->name;
  }
  Split::Place place{split.response.topics.size() - 1, {}};
  for (auto& partition : topic.partitions) {
    auto& result = answer.partitions.emplace_back();
    result.partition_index = partition.partition_index;
    if (!may_read) {
      result.error_code = protocol::wire(ErrorCode::kTopicAuthorizationFailed);
      continue;
    }
    if (found == nullptr || found->partition(partition.partition_index) == nullptr) {
      result.error_code = static_cast<std::int16_t>(is_unknown_id ? ErrorCode::kUnknownTopicId
                                                                  : ErrorCode::kUnknownTopicOrPartition);
      continue;
    }
    place.partitions.push_back(answer.partitions.size() - 1);
    commit.partitions.push_back({partition.partition_index, partition.committed_offset,
                                 partition.committed_leader_epoch, std::move(partition.committed_metadata)});
  }
  if (commit.partitions.empty()) return;
  split.command.topics.push_back(std::move(commit));
  split.places.push_back(std::move(place));
}

// The coordinator answers UNKNOWN_TOPIC_ID for a topic that was just deleted. Versions without topic ids get
// UNKNOWN_TOPIC_OR_PARTITION instead.
ErrorCode error_for(ErrorCode error, std::int16_t version) {
  const bool by_name = version < kFirstCommitWithTopicIds;
  return by_name && error == ErrorCode::kUnknownTopicId ? ErrorCode::kUnknownTopicOrPartition : error;
}

void merge(const groups::CommitReply& committed, const std::vector<Split::Place>& places,
           std::int16_t version, OffsetCommitResponse& response) {
  for (std::size_t i = 0; i < places.size(); ++i) {
    auto& topic = response.topics[places[i].topic];
    for (std::size_t k = 0; k < places[i].partitions.size(); ++k) {
      const ErrorCode error =
          committed.error != ErrorCode::kNone ? committed.error : committed.topics[i].partitions[k].error;
      topic.partitions[places[i].partitions[k]].error_code =
          static_cast<std::int16_t>(error_for(error, version));
    }
  }
}

void refuse_all(OffsetCommitResponse& response, ErrorCode error) {
  for (auto& topic : response.topics)
    for (auto& partition : topic.partitions) partition.error_code = protocol::wire(error);
}

OffsetCommitResponse group_refusal(const OffsetCommitRequest& request) {
  OffsetCommitResponse response;
  for (const auto& topic : request.topics) {
    auto& refused = response.topics.emplace_back();
    refused.name = topic.name;
    refused.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions)
      refused.partitions.emplace_back().partition_index = partition.partition_index;
  }
  refuse_all(response, ErrorCode::kGroupAuthorizationFailed);
  return response;
}

}  // namespace

void handle_offset_commit(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          const MetadataCache& metadata, OffsetCommitRequest&& request,
                          dispatch::Reply<OffsetCommitResponse> reply) {
  const Access access(context);
  if (!access.allows_group(Operation::kRead, request.group_id)) return reply.send(group_refusal(request));
  Split split;
  split.command.group_id = std::move(request.group_id);
  split.command.generation_id = request.generation_id_or_member_epoch;
  split.command.member_id = std::move(request.member_id);
  split.command.instance_id = std::move(request.group_instance_id);
  split.command.retention_ms = request.retention_time_ms;
  split.command.expects_group_not_found = context.api_version >= kFirstVersionWithGroupNotFound;
  const auto image = metadata.get();
  for (auto& topic : request.topics)
    split_topic(*image, access, std::move(topic), context.api_version, split);
  if (split.places.empty()) return reply.send(split.response);
  if (context.api_version == 0) {  // stored the offsets in ZooKeeper
    refuse_all(split.response, ErrorCode::kUnsupportedVersion);
    return reply.send(split.response);
  }
  // Other refusals belong to a normal rebalance, so the doctor does not get them.
  const bool is_outsider = split.command.generation_id < 0 && split.command.member_id.empty();
  const bool is_noted = is_outsider || split.command.instance_id;
  auto answer = [client = is_noted ? context.client : nullptr, group = is_noted ? split.command.group_id : "",
                 instance_id = split.command.instance_id,
                 lasting = is_outsider ? ErrorCode::kUnknownMemberId : ErrorCode::kFencedInstanceId,
                 places = std::move(split.places), response = std::move(split.response),
                 reply = std::move(reply)](groups::CommitReply&& committed) mutable {
    if (client && committed.error == lasting)
      client->note({.kind = ClientEvent::Kind::kRefusedMember,
                    .subject = std::move(group),
                    .detail = instance_id.value_or(""),
                    .number = protocol::wire(lasting)});
    merge(committed, places, reply.version(), response);
    reply.send(response);
  };
  groups.commit_offsets(std::move(split.command), std::move(answer));
}

}  // namespace barnabas::broker
