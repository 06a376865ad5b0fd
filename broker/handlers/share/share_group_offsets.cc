#include "broker/handlers/share/apis.h"

#include "broker/access.h"
#include "broker/handlers/repeats.h"
#include "broker/refuse_request.h"
#include "coordinators/runtime/gathering.h"
#include "protocol/error_code.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"

namespace barnabas::broker {
namespace {

using coordinators::Answerer;
using coordinators::Gathering;
using protocol::AlterShareGroupOffsetsRequest;
using protocol::AlterShareGroupOffsetsResponse;
using protocol::DeleteShareGroupOffsetsRequest;
using protocol::DeleteShareGroupOffsetsResponse;
using protocol::DescribeShareGroupOffsetsRequest;
using protocol::DescribeShareGroupOffsetsResponse;
using protocol::ErrorCode;
using GroupRequest = DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
using GroupResponse = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
using TopicResponse = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseTopic;
using DescribedPartition = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;

constexpr std::int64_t kUnknownStartOffset = -1;
constexpr std::int64_t kUnknownLag = -1;

template <class At>
void put_error(At& at, ErrorCode error, std::string_view message = {}) {
  at.error_code = static_cast<std::int16_t>(error);
  if (error == ErrorCode::kNone) return;
  at.error_message = std::string(message.empty() ? protocol::error_message(error) : message);
}

using LogEnd = Result<std::int64_t, ErrorCode>;

LogEnd end_in(const Result<protocol::ListOffsetsResponse, client::Error>& response) {
  if (!response || response->topics.empty() || response->topics.front().partitions.empty())
    return unexpected(ErrorCode::kNetworkException);
  const auto& found = response->topics.front().partitions.front();
  if (found.error_code != 0) return unexpected(protocol::error_from_wire(found.error_code));
  return found.offset;
}

// Finds the high watermark of the partition's leader, which may be another broker.
void find_log_end(const ShareGroupService& service, const TopicPartition& name,
                  std::move_only_function<void(LogEnd)> done) {
  const auto here = service.partitions.find(name.topic, name.partition);
  if (here && (*here)->is_leader()) return done((*here)->log().high_watermark());
  const auto topic = service.metadata.get()->topic(name.topic);
  const auto* partition = topic ? topic->partition(name.partition) : nullptr;
  if (partition == nullptr) return done(unexpected(ErrorCode::kUnknownTopicOrPartition));
  if (!partition->has_leader() || service.brokers == nullptr)
    return done(unexpected(ErrorCode::kLeaderNotAvailable));
  constexpr std::int64_t kLatestOffset = -1;
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.topics.emplace_back().name = name.topic;
  auto& wanted = request.topics.back().partitions.emplace_back();
  wanted.partition_index = name.partition;
  wanted.timestamp = kLatestOffset;
  service.brokers->send_to_node<protocol::ListOffsetsResponse>(
      partition->leader, std::move(request), {.timeout = std::chrono::seconds(5)},
      [done = std::move(done)](const Result<protocol::ListOffsetsResponse, client::Error>& response) mutable {
        done(end_in(response));
      });
}

// The lag is known only if the state has a start offset and a count of completed deliveries (KIP-1226).
void describe_state(const ShareGroupService& service, const TopicPartition& name,
                    const share::StateSummary& summary, Answerer<DescribedPartition> answerer) {
  DescribedPartition out;
  out.partition_index = name.partition;
  out.start_offset = kUnknownStartOffset;
  out.lag = kUnknownLag;
  if (summary.result.error != ErrorCode::kNone) return answerer(std::move(out));
  out.start_offset = summary.start_offset;
  out.leader_epoch = summary.leader_epoch;
  if (summary.start_offset == kUnknownStartOffset || summary.delivery_complete_count == -1)
    return answerer(std::move(out));
  find_log_end(service, name,
               [out = std::move(out), delivered = summary.delivery_complete_count,
                answerer = std::move(answerer)](LogEnd end) mutable {
                 if (end) {
                   out.lag = *end - out.start_offset - delivered;
                 } else {
                   out.start_offset = 0;
                   out.leader_epoch = 0;
                   put_error(out, end.error());
                 }
                 answerer(std::move(out));
               });
}

// Adds the state summaries of all topics with an id and responds.
void describe_states(const ShareGroupService& service, GroupResponse group,
                     Answerer<GroupResponse> answerer) {
  std::size_t count = 0;
  for (const TopicResponse& topic : group.topics) {
    if (topic.topic_id != Uuid()) count += topic.partitions.size();
  }
  const GroupResponse asked = group;
  const auto gathering =
      std::make_shared<Gathering<GroupResponse>>(std::move(group), count, std::move(answerer));
  for (std::size_t i = 0; i < asked.topics.size(); ++i) {
    const TopicResponse& topic = asked.topics[i];
    if (topic.topic_id == Uuid()) continue;
    for (std::size_t j = 0; j < topic.partitions.size(); ++j) {
      const TopicPartition name{topic.topic_name, topic.partitions[j].partition_index};
      auto put = [gathering, i, j](DescribedPartition&& state) {
        gathering->part([&](GroupResponse& all) { all.topics[i].partitions[j] = std::move(state); });
      };
      service.persister.read_summary({asked.group_id, topic.topic_id, name.partition}, 0,
                                     [&service, name, put](share::StateSummary&& summary) {
                                       describe_state(service, name, summary, put);
                                     });
    }
  }
}

TopicResponse topic_of(std::string name, const Uuid& id, const std::vector<std::int32_t>& partitions) {
  TopicResponse out;
  out.topic_name = std::move(name);
  out.topic_id = id;
  for (const std::int32_t index : partitions) {
    DescribedPartition& partition = out.partitions.emplace_back();
    partition.partition_index = index;
    partition.start_offset = kUnknownStartOffset;
  }
  return out;
}

void describe_all(const ShareGroupService& service, const Access& access, std::string group_id,
                  Answerer<GroupResponse> answerer) {
  service.groups.share_partitions(group_id, [&service, access, group_id, answerer = std::move(answerer)](
                                                groups::share::InitializedPartitions&& initialized) mutable {
    GroupResponse group;
    group.group_id = group_id;
    if (initialized.error != ErrorCode::kNone) {
      put_error(group, initialized.error);
      return answerer(std::move(group));
    }
    const auto image = service.metadata.get();
    for (const auto& [id, partitions] : initialized.partitions) {
      const auto topic = image->topic(id);
      if (topic && access.allows_topic(Operation::kDescribe, topic->name)) {
        group.topics.push_back(topic_of(topic->name, id, partitions));
      }
    }
    describe_states(service, std::move(group), std::move(answerer));
  });
}

void describe(const ShareGroupService& service, const Access& access, GroupRequest&& request,
              Answerer<GroupResponse> answerer) {
  GroupResponse group;
  group.group_id = request.group_id;
  if (!serves_share_groups(service.metadata)) {
    group.error_code = static_cast<std::int16_t>(ErrorCode::kUnsupportedVersion);
    return answerer(std::move(group));
  }
  if (!access.allows_group(Operation::kDescribe, request.group_id)) {
    put_error(group, ErrorCode::kGroupAuthorizationFailed);
    return answerer(std::move(group));
  }
  if (!request.topics) return describe_all(service, access, std::move(request.group_id), std::move(answerer));
  // Topics that do not exist or are hidden come last, as in Kafka.
  const auto image = service.metadata.get();
  std::vector<TopicResponse> unknown;
  for (auto& topic : *request.topics) {
    if (!access.allows_topic(Operation::kDescribe, topic.topic_name)) {
      auto& refused = unknown.emplace_back(topic_of(std::move(topic.topic_name), Uuid(), topic.partitions));
      for (DescribedPartition& partition : refused.partitions)
        put_error(partition, ErrorCode::kTopicAuthorizationFailed);
      continue;
    }
    const auto known = image->topic(topic.topic_name);
    auto& place = known ? group.topics : unknown;
    place.push_back(topic_of(std::move(topic.topic_name), known ? known->id : Uuid(), topic.partitions));
  }
  std::move(unknown.begin(), unknown.end(), std::back_inserter(group.topics));
  describe_states(service, std::move(group), std::move(answerer));
}

}  // namespace

void handle_describe_share_group_offsets(const dispatch::RequestContext& context,
                                         const ShareGroupService& service,
                                         DescribeShareGroupOffsetsRequest&& request,
                                         dispatch::Reply<DescribeShareGroupOffsetsResponse> reply) {
  const Access access(context);
  merge_repeats(request.groups);
  const std::size_t count = request.groups.size();
  const auto gathering = std::make_shared<Gathering<DescribeShareGroupOffsetsResponse>>(
      [&] {
        DescribeShareGroupOffsetsResponse response;
        response.groups.resize(count);
        return response;
      }(),
      count,
      [reply = std::move(reply)](DescribeShareGroupOffsetsResponse&& response) mutable {
        reply.send(response);
      });
  for (std::size_t i = 0; i < count; ++i) {
    describe(service, access, std::move(request.groups[i]), [gathering, i](GroupResponse&& group) {
      gathering->part([&](auto& response) { response.groups[i] = std::move(group); });
    });
  }
}

namespace {

AlterShareGroupOffsetsResponse::AlterShareGroupOffsetsResponseTopic refused_topic(
    const controller::MetadataImage& image,
    const AlterShareGroupOffsetsRequest::AlterShareGroupOffsetsRequestTopic& topic) {
  AlterShareGroupOffsetsResponse::AlterShareGroupOffsetsResponseTopic refused;
  refused.topic_name = topic.topic_name;
  if (const auto known = image.topic(topic.topic_name)) refused.topic_id = known->id;
  for (const auto& partition : topic.partitions) {
    auto& told = refused.partitions.emplace_back();
    told.partition_index = partition.partition_index;
    put_error(told, ErrorCode::kTopicAuthorizationFailed);
  }
  return refused;
}

void put_topic(groups::share::AlteredTopic&& topic, AlterShareGroupOffsetsResponse& out) {
  auto& added = out.responses.emplace_back();
  added.topic_name = std::move(topic.name);
  added.topic_id = topic.topic_id;
  for (const auto& partition : topic.partitions) {
    auto& told = added.partitions.emplace_back();
    told.partition_index = partition.partition;
    put_error(told, partition.error);
  }
}

}  // namespace

void handle_alter_share_group_offsets(const dispatch::RequestContext& context,
                                      const ShareGroupService& service,
                                      AlterShareGroupOffsetsRequest&& request,
                                      dispatch::Reply<AlterShareGroupOffsetsResponse> reply) {
  AlterShareGroupOffsetsResponse response;
  if (!serves_share_groups(service.metadata)) return refuse_request(reply, ErrorCode::kUnsupportedVersion);
  const Access access(context);
  if (!access.allows_group(Operation::kRead, request.group_id))
    return refuse_request(reply, ErrorCode::kGroupAuthorizationFailed);
  const auto image = service.metadata.get();
  groups::share::AlterOffsetsCommand command;
  command.group_id = std::move(request.group_id);
  for (auto& topic : request.topics) {
    if (!access.allows_topic(Operation::kRead, topic.topic_name)) {
      response.responses.push_back(refused_topic(*image, topic));
      continue;
    }
    auto& added = command.topics.emplace_back();
    added.name = std::move(topic.topic_name);
    for (const auto& partition : topic.partitions) {
      added.partitions.push_back({partition.partition_index, partition.start_offset});
    }
  }
  if (command.topics.empty() && !response.responses.empty()) return reply.send(response);
  service.groups.alter_share_offsets(
      std::move(command),
      [out = std::move(response), reply = std::move(reply)](groups::share::AlterOffsetsReply&& told) mutable {
        if (told.error != ErrorCode::kNone) out.responses.clear();
        put_error(out, told.error, told.error_message);
        if (told.error != ErrorCode::kNone) return reply.send(out);
        // Topics that do not exist come first, as in Kafka.
        for (const bool exists : {false, true}) {
          for (auto& topic : told.topics) {
            if ((topic.topic_id != Uuid()) == exists) put_topic(std::move(topic), out);
          }
        }
        reply.send(out);
      });
}

void handle_delete_share_group_offsets(const dispatch::RequestContext& context,
                                       const ShareGroupService& service,
                                       DeleteShareGroupOffsetsRequest&& request,
                                       dispatch::Reply<DeleteShareGroupOffsetsResponse> reply) {
  DeleteShareGroupOffsetsResponse response;
  if (!serves_share_groups(service.metadata)) return refuse_request(reply, ErrorCode::kUnsupportedVersion);
  const Access access(context);
  if (!access.allows_group(Operation::kDelete, request.group_id))
    return refuse_request(reply, ErrorCode::kGroupAuthorizationFailed);
  groups::share::DeleteOffsetsCommand command;
  command.group_id = std::move(request.group_id);
  for (auto& topic : request.topics) {
    if (access.allows_topic(Operation::kRead, topic.topic_name)) {
      command.topics.push_back(std::move(topic.topic_name));
      continue;
    }
    auto& refused = response.responses.emplace_back();
    refused.topic_name = std::move(topic.topic_name);
    put_error(refused, ErrorCode::kTopicAuthorizationFailed);
  }
  service.groups.delete_share_offsets(
      std::move(command), [out = std::move(response),
                           reply = std::move(reply)](groups::share::DeleteOffsetsReply&& told) mutable {
        if (told.error != ErrorCode::kNone) out.responses.clear();
        put_error(out, told.error, told.error_message);
        if (told.error != ErrorCode::kNone) return reply.send(out);
        for (auto& topic : told.topics) {
          auto& added = out.responses.emplace_back();
          added.topic_name = std::move(topic.name);
          added.topic_id = topic.topic_id;
          put_error(added, topic.error, topic.error_message);
        }
        reply.send(out);
      });
}

}  // namespace barnabas::broker
