#include "client/consumer/assignment.h"

#include <algorithm>

#include "protocol/messages/consumer_protocol_assignment.h"
#include "protocol/messages/consumer_protocol_subscription.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace barnabas::client {
namespace {

constexpr std::string_view kProtocolType = "consumer";
constexpr std::int16_t kFormat = 1;  // of subscriptions and assignments

template <class Message>
Buffer write_embedded(const Message& message) {
  protocol::Writer writer;
  writer.int16(kFormat);
  message.encode(writer, kFormat);
  return writer.finish_buffer();
}

// An empty message if the bytes have another format.
template <class Message>
Message read_embedded(const Buffer& bytes) {
  protocol::Reader reader{ByteView(bytes)};
  const std::int16_t version = reader.int16();
  Message message;
  constexpr std::int16_t kNewest = Message::kMaxVersion;
  if (reader.failed() || version < 0 || !message.decode(reader, std::min(version, kNewest))) return {};
  return message;
}

Subscriptions subscriptions_in(const protocol::JoinGroupResponse& joined) {
  Subscriptions members;
  for (const auto& member : joined.members) {
    const auto given = read_embedded<protocol::ConsumerProtocolSubscription>(member.metadata);
    MemberSubscription& added = members[member.member_id];
    added.topics.insert(given.topics.begin(), given.topics.end());
    for (const auto& topic : given.owned_partitions)
      for (const std::int32_t index : topic.partitions) added.owned.insert({topic.topic, index});
    added.generation = given.generation_id;
    // Before version 2, Java's CooperativeStickyAssignor has the generation as its user data.
    if (added.generation < 0 && given.user_data && given.user_data->size() == sizeof(std::int32_t))
      added.generation = load_be<std::int32_t>(given.user_data->data());
  }
  return members;
}

}  // namespace

protocol::JoinGroupRequest join_request(const std::set<std::string>& topics,
                                        std::span<const Assignor> offered) {
  protocol::ConsumerProtocolSubscription subscription;
  subscription.topics.assign(topics.begin(), topics.end());
  protocol::JoinGroupRequest request;
  request.protocol_type = kProtocolType;
  for (const Assignor& assignor : offered) {
    auto& added = request.protocols.emplace_back();
    added.name = assignor.protocol;
    added.metadata = write_embedded(subscription);
  }
  return request;
}

protocol::SyncGroupRequest sync_request(const protocol::JoinGroupResponse& joined,
                                        const PartitionCounts& topics) {
  protocol::SyncGroupRequest request;
  request.protocol_type = kProtocolType;
  request.protocol_name = joined.protocol_name;
  const auto chosen = std::ranges::find(kAssignors, joined.protocol_name.value_or(""), &Assignor::protocol);
  if (chosen == kAssignors.end()) return request;  // a coordinator only chooses what all have offered
  for (const auto& [member, partitions] : chosen->assign(subscriptions_in(joined), topics)) {
    protocol::ConsumerProtocolAssignment assignment;
    for (const TopicPartition& partition : partitions) {
      auto& assigned = assignment.assigned_partitions;
      if (assigned.empty() || assigned.back().topic != partition.topic)
        assigned.emplace_back().topic = partition.topic;
      assigned.back().partitions.push_back(partition.partition);
    }
    auto& added = request.assignments.emplace_back();
    added.member_id = member;
    added.assignment = write_embedded(assignment);
  }
  return request;
}

std::set<std::string> topics_of_members(const protocol::JoinGroupResponse& joined) {
  std::set<std::string> topics;
  for (auto& [member, subscription] : subscriptions_in(joined)) topics.merge(subscription.topics);
  return topics;
}

}  // namespace barnabas::client
