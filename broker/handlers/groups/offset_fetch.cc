#include "broker/handlers/groups/apis.h"

#include <map>
#include <set>
#include <utility>

#include "broker/access.h"
#include "broker/handlers/repeats.h"
#include "coordinators/runtime/gathering.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::OffsetFetchRequest;
using protocol::OffsetFetchResponse;
using RequestGroup = OffsetFetchRequest::OffsetFetchRequestGroup;

constexpr std::int16_t kFirstVersionWithGroupError = 2;
constexpr std::int16_t kFirstVersionWithManyGroups = 8;
constexpr std::int16_t kFirstOffsetFetchWithTopicIds = 10;

// The request for one group, with topic names, and the results that need no coordinator.
struct Question {
  groups::FetchOffsetsCommand command;
  std::vector<groups::FetchedTopic> refused;  // unknown topic ids, and hidden topics
};

groups::FetchedTopic refused_topic(const groups::OffsetsTopic& topic, ErrorCode error) {
  groups::FetchedTopic out;
  out.name = topic.name;
  out.topic_id = topic.topic_id;
  for (const std::int32_t partition : topic.partitions) {
    auto& result = out.partitions.emplace_back();
    result.index = partition;
    result.error = error;
  }
  return out;
}

Question question_of(const controller::MetadataImage& image, const Access& access, RequestGroup&& group,
                     bool require_stable, std::int16_t version) {
  Question question;
  question.command.group_id = std::move(group.group_id);
  question.command.require_stable = require_stable;
  question.command.member_id = std::move(group.member_id);
  question.command.member_epoch = group.member_epoch;
  if (!group.topics) return question;
  auto& topics = question.command.topics.emplace();
  // Removes duplicate partitions, because the metadata of an offset can be long.
  std::map<std::string, std::set<std::int32_t>> named;
  for (auto& topic : *group.topics) {
    if (version >= kFirstOffsetFetchWithTopicIds) {
      const auto found = image.topic(topic.topic_id);
      if (found == nullptr) {
        question.refused.push_back(
            refused_topic({topic.name, topic.topic_id, topic.partition_indexes}, ErrorCode::kUnknownTopicId));
        continue;
      }
      topic.name = found->name;
    }
    std::erase_if(topic.partition_indexes, [&seen = named[topic.name]](std::int32_t partition) {
      return !seen.insert(partition).second;
    });
    if (!access.allows_topic(Operation::kDescribe, topic.name)) {
      question.refused.push_back(refused_topic({topic.name, topic.topic_id, topic.partition_indexes},
                                               ErrorCode::kTopicAuthorizationFailed));
      continue;
    }
    topics.push_back({std::move(topic.name), topic.topic_id, std::move(topic.partition_indexes)});
  }
  return question;
}

// When librdkafka must look for another coordinator, it only asks again if a partition is unstable. Otherwise
// its consumer never reads these partitions. Other clients stop at the group's error.
void ask_coordinator_for_offsets(groups::GroupCoordinator& coordinator, Question&& question,
                                 groups::Answerer<groups::FetchOffsetsReply> done) {
  std::vector<groups::OffsetsTopic> stable;
  if (question.command.require_stable && question.command.topics) stable = *question.command.topics;
  coordinator.fetch_offsets(
      std::move(question.command), [stable = std::move(stable), refused = std::move(question.refused),
                                    done = std::move(done)](groups::FetchOffsetsReply&& fetched) mutable {
        if (fetched.error == ErrorCode::kNone)
          std::move(refused.begin(), refused.end(), std::back_inserter(fetched.topics));
        else
          fetched.topics.clear();
        // Older Java consumers take this error as fatal (KAFKA-17267).
        if (fetched.error == ErrorCode::kCoordinatorNotAvailable) fetched.error = ErrorCode::kNotCoordinator;
        if (fetched.error == ErrorCode::kNotCoordinator)
          for (const groups::OffsetsTopic& topic : stable)
            fetched.topics.push_back(refused_topic(topic, ErrorCode::kUnstableOffsetCommit));
        done(std::move(fetched));
      });
}

// Versions 0-7 have one group and use separate structs.
RequestGroup only_group(OffsetFetchRequest&& request) {
  RequestGroup group;
  group.group_id = std::move(request.group_id);
  if (!request.topics) {
    group.topics.reset();
    return group;
  }
  for (auto& topic : *request.topics) {
    auto& out = group.topics->emplace_back();
    out.name = std::move(topic.name);
    out.partition_indexes = std::move(topic.partition_indexes);
  }
  return group;
}

template <class Partition>
void put_offset(Partition& out, groups::FetchedOffset&& from) {
  out.partition_index = from.index;
  out.committed_offset = from.offset;
  out.committed_leader_epoch = from.leader_epoch;
  out.metadata = std::move(from.metadata);
  out.error_code = static_cast<std::int16_t>(from.error);
}

// With `all`, topics that the client may not describe are left out.
void hide_topics(const Access& access, bool all, groups::FetchOffsetsReply& fetched) {
  if (!all || !access.is_limited()) return;
  std::erase_if(fetched.topics, [&](const groups::FetchedTopic& topic) {
    return !access.allows_topic(Operation::kDescribe, topic.name);
  });
}

OffsetFetchResponse::OffsetFetchResponseGroup group_of(const controller::MetadataImage& image,
                                                       groups::FetchOffsetsReply&& fetched, bool all,
                                                       std::int16_t version) {
  OffsetFetchResponse::OffsetFetchResponseGroup out;
  out.group_id = std::move(fetched.group_id);
  out.error_code = static_cast<std::int16_t>(fetched.error);
  for (auto& topic : fetched.topics) {
    if (version >= kFirstOffsetFetchWithTopicIds && all && topic.topic_id.is_zero()) {
      // The offset was committed without a topic id. If no topic has this name now, there is no id to return.
      const auto found = image.topic(topic.name);
      if (found == nullptr) continue;
      topic.topic_id = found->id;
    }
    auto& added = out.topics.emplace_back();
    added.name = std::move(topic.name);
    added.topic_id = topic.topic_id;
    added.partitions.reserve(topic.partitions.size());
    for (auto& partition : topic.partitions)
      put_offset(added.partitions.emplace_back(), std::move(partition));
  }
  return out;
}

// Builds the response of versions 0-7. Before version 2, only partitions can have an error.
OffsetFetchResponse response_of_one(groups::FetchOffsetsReply&& fetched,
                                    const groups::FetchOffsetsCommand& asked, std::int16_t version) {
  OffsetFetchResponse response;
  if (fetched.error != ErrorCode::kNone && version >= kFirstVersionWithGroupError) {
    response.error_code = static_cast<std::int16_t>(fetched.error);
  } else if (fetched.error != ErrorCode::kNone && asked.topics) {
    for (const auto& topic : *asked.topics) {
      auto& failed = fetched.topics.emplace_back();
      failed.name = topic.name;
      for (const std::int32_t partition : topic.partitions) {
        auto& result = failed.partitions.emplace_back();
        result.index = partition;
        result.error = fetched.error;
      }
    }
  }
  for (auto& topic : fetched.topics) {
    auto& added = response.topics.emplace_back();
    added.name = std::move(topic.name);
    for (auto& partition : topic.partitions)
      put_offset(added.partitions.emplace_back(), std::move(partition));
  }
  return response;
}

}  // namespace

void handle_offset_fetch(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                         const MetadataCache& metadata, OffsetFetchRequest&& request,
                         dispatch::Reply<OffsetFetchResponse> reply) {
  const auto image = metadata.get();
  const std::int16_t version = context.api_version;
  const bool require_stable = request.require_stable;
  const Access access(context);
  if (version < kFirstVersionWithManyGroups) {
    const bool may_describe = access.allows_group(Operation::kDescribe, request.group_id);
    Question question = question_of(*image, access, only_group(std::move(request)), require_stable, version);
    groups::FetchOffsetsCommand asked = question.command;
    if (!may_describe || version == 0) {  // version 0 read the offsets from ZooKeeper
      for (groups::FetchedTopic& topic : question.refused) {
        auto& again = asked.topics->emplace_back();
        again.name = std::move(topic.name);
        for (const auto& partition : topic.partitions) again.partitions.push_back(partition.index);
      }
      groups::FetchOffsetsReply refused;
      refused.error = may_describe ? ErrorCode::kUnsupportedVersion : ErrorCode::kGroupAuthorizationFailed;
      return reply.send(response_of_one(std::move(refused), asked, version));
    }
    return ask_coordinator_for_offsets(
        groups, std::move(question),
        [access, asked = std::move(asked),
         reply = std::move(reply)](groups::FetchOffsetsReply&& fetched) mutable {
          hide_topics(access, !asked.topics, fetched);
          reply.send(response_of_one(std::move(fetched), asked, reply.version()));
        });
  }
  merge_repeats(request.groups);
  std::vector<OffsetFetchResponse::OffsetFetchResponseGroup> empty(request.groups.size());
  const auto gathering = std::make_shared<coordinators::Gathering<decltype(empty)>>(
      std::move(empty), request.groups.size(), [reply = std::move(reply)](auto&& all) mutable {
        OffsetFetchResponse response;
        response.groups = std::move(all);
        reply.send(response);
      });
  for (std::size_t i = 0; i < request.groups.size(); ++i) {
    if (!access.allows_group(Operation::kDescribe, request.groups[i].group_id)) {
      groups::FetchOffsetsReply refused{.group_id = std::move(request.groups[i].group_id),
                                        .error = ErrorCode::kGroupAuthorizationFailed};
      gathering->part([&](auto& parts) { parts[i] = group_of(*image, std::move(refused), false, version); });
      continue;
    }
    Question question = question_of(*image, access, std::move(request.groups[i]), require_stable, version);
    const bool all = !question.command.topics.has_value();
    ask_coordinator_for_offsets(
        groups, std::move(question),
        [gathering, access, image, i, all, version](groups::FetchOffsetsReply&& fetched) mutable {
          hide_topics(access, all, fetched);
          gathering->part(
              [&](auto& parts) { parts[i] = group_of(*image, std::move(fetched), all, version); });
        });
  }
}

}  // namespace barnabas::broker
