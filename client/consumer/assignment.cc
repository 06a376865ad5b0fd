#include "client/consumer/assignment.h"

#include <algorithm>

#include "protocol/messages/consumer_protocol_assignment.h"
#include "protocol/messages/consumer_protocol_subscription.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace barnabas::client {
namespace {

constexpr std::string_view kProtocolType = "consumer";
constexpr std::string_view kRange = "range";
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

}  // namespace

std::map<std::string, std::vector<TopicPartition>> assign_by_range(const Subscriptions& members,
                                                                   const PartitionCounts& topics) {
  std::map<std::string, std::vector<TopicPartition>> out;
  for (const auto& [member, subscribed] : members) out[member];
  for (const auto& [topic, partitions] : topics) {
    std::vector<std::string> readers;
    for (const auto& [member, subscribed] : members)
      if (subscribed.contains(topic)) readers.push_back(member);
    const auto count = static_cast<std::int32_t>(readers.size());
    std::int32_t next = 0;
    for (std::int32_t i = 0; i < count; ++i) {
      const std::int32_t end = next + partitions / count + (i < partitions % count ? 1 : 0);
      for (; next < end; ++next) out[readers[static_cast<std::size_t>(i)]].push_back({topic, next});
    }
  }
  return out;
}

protocol::JoinGroupRequest join_request(const std::set<std::string>& topics) {
  protocol::ConsumerProtocolSubscription subscription;
  subscription.topics.assign(topics.begin(), topics.end());
  protocol::JoinGroupRequest request;
  request.protocol_type = kProtocolType;
  auto& offered = request.protocols.emplace_back();
  offered.name = kRange;
  offered.metadata = write_embedded(subscription);
  return request;
}

protocol::SyncGroupRequest sync_request(const Subscriptions& members, const PartitionCounts& topics) {
  protocol::SyncGroupRequest request;
  request.protocol_type = kProtocolType;
  request.protocol_name = kRange;
  for (const auto& [member, partitions] : assign_by_range(members, topics)) {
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

Subscriptions subscriptions_in(const protocol::JoinGroupResponse& joined) {
  Subscriptions members;
  for (const auto& member : joined.members) {
    const auto topics = read_embedded<protocol::ConsumerProtocolSubscription>(member.metadata).topics;
    members[member.member_id].insert(topics.begin(), topics.end());
  }
  return members;
}

}  // namespace barnabas::client
