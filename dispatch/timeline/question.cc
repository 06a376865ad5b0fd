#include "dispatch/timeline/question.h"

#include <algorithm>

#include "common/monitoring/client_events.h"
#include "protocol/messages/consumer_protocol_subscription.h"

namespace barnabas::dispatch {
namespace {

// A name that is too long for a step stays too long.
std::string kept_name(const Field& field) {
  return std::string(field.view().substr(0, ClientEvents::kMaxTextBytes + 1));
}

void read_positions(Question& question, const Field& request, std::string_view number) {
  for_first(kMaxFollowedTopics, request["topics"], [&](const Field& topic) {
    for_first(kMaxFollowedPartitions, topic["partitions"], [&](const Field& partition) {
      question.positions.push_back({kept_name(topic["name"]), topic_id_in(topic),
                                    static_cast<std::int32_t>(partition["partition_index"].number()),
                                    partition[number].number()});
    });
  });
}

void read_join(Question& question, const Field& request) {
  question.joins = true;
  protocol::ConsumerProtocolSubscription subscription;
  if (request["protocol_type"].view() != "consumer" || request["protocols"].size() == 0 ||
      !read_member_data(request["protocols"].item(0)["metadata"], subscription))
    return;
  subscription.topics.resize(std::min(subscription.topics.size(), kMaxFollowedTopics));
  question.subscribed = subscription.topics;
}

void read_heartbeat(Question& question, const Field& request) {
  const std::int64_t epoch = request["member_epoch"].number();
  for_first(kMaxFollowedTopics, request["subscribed_topic_names"],
            [&](const Field& topic) { question.subscribed.push_back(kept_name(topic)); });
  question.has_pattern = !request["subscribed_topic_regex"].view().empty();
  question.leaves = epoch < 0;
  question.joins = epoch == 0;
}

}  // namespace

void for_first(std::size_t count, const Field& list, FunctionRef<void(const Field&)> visit) {
  count = std::min(count, list.size());
  for (std::size_t index = 0; index < count; ++index) visit(list.item(index));
}

Uuid topic_id_in(const Field& item) {
  const Uuid* id = item["topic_id"].id();
  return id != nullptr ? *id : Uuid();
}

Question read_question(protocol::ApiKey api, const Field& request) {
  using enum protocol::ApiKey;
  Question question;
  question.group = kept_name(request["group_id"]);
  question.transactional_id = kept_name(request["transactional_id"]);
  question.leaves = api == kLeaveGroup;
  if (api == kMetadata) question.names_topics = request["topics"].size() > 0;
  if (api == kListOffsets) read_positions(question, request, "timestamp");
  if (api == kOffsetCommit || api == kTxnOffsetCommit) read_positions(question, request, "committed_offset");
  if (api == kOffsetCommit) question.is_outsider = request["generation_id_or_member_epoch"].number() < 0;
  if (api == kJoinGroup) read_join(question, request);
  if (api == kConsumerGroupHeartbeat || api == kShareGroupHeartbeat || api == kStreamsGroupHeartbeat)
    read_heartbeat(question, request);
  if (api == kCreateTopics || api == kCreatePartitions)
    question.only_validates = request["validate_only"].number() != 0;
  if (api == kEndTxn) question.commits = request["committed"].number() != 0;
  if (api == kAddPartitionsToTxn)
    question.transactional_id = kept_name(request["v3_and_below_transactional_id"]);
  if (api == kFindCoordinator) {
    question.is_about_transactions = request["key_type"].number() == 1;
    (question.is_about_transactions ? question.transactional_id : question.group) = kept_name(request["key"]);
  }
  return question;
}

}  // namespace barnabas::dispatch
