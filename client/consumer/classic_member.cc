#include "client/consumer/classic_member.h"

#include <algorithm>

#include "client/admin/first_error.h"
#include "client/admin/topic_entry.h"
#include "protocol/messages/consumer_protocol_assignment.h"
#include "protocol/messages/consumer_protocol_subscription.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"
#include "protocol/messages/join_group_request.h"
#include "protocol/messages/sync_group_request.h"
#include "protocol/messages/sync_group_response.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace barnabas::client {
namespace {

using protocol::ErrorCode;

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

template <class Request>
Request member_request(const Coordinator& group, const Membership& membership) {
  Request request;
  request.group_id = group.key;
  request.member_id = membership.member;
  request.group_instance_id = membership.instance_id;
  if constexpr (requires { request.generation_id; }) request.generation_id = membership.generation;
  return request;
}

std::int32_t partitions_of(const std::vector<Topic>& sorted, const std::string& name) {
  const auto found = std::ranges::lower_bound(sorted, name, {}, &Topic::name);
  return found == sorted.end() || found->name != name ? 0
                                                      : static_cast<std::int32_t>(found->partitions.size());
}

void add_assignments(const protocol::JoinGroupResponse& joined, const PartitionCounts& topics,
                     protocol::SyncGroupRequest& request) {
  const auto chosen = std::ranges::find(kAssignors, joined.protocol_name.value_or(""), &Assignor::protocol);
  if (chosen == kAssignors.end()) return;  // a coordinator only chooses what all have offered
  for (const auto& [member, partitions] : chosen->assign(subscriptions_in(joined), topics)) {
    protocol::ConsumerProtocolAssignment assignment;
    for (const TopicPartition& partition : partitions)
      topic_entry(assignment.assigned_partitions, partition).partitions.push_back(partition.partition);
    auto& added = request.assignments.emplace_back();
    added.member_id = member;
    added.assignment = write_embedded(assignment);
  }
}

}  // namespace

AdminCall<ClassicMember::Joined> ClassicMember::join(const std::set<std::string>& topics) {
  watched_.clear();
  protocol::ConsumerProtocolSubscription subscription;
  subscription.topics.assign(topics.begin(), topics.end());
  auto request = member_request<protocol::JoinGroupRequest>(group_, membership_);
  request.session_timeout_ms = static_cast<std::int32_t>(options_.session_timeout.count());
  request.rebalance_timeout_ms = static_cast<std::int32_t>(options_.rebalance_timeout.count());
  request.protocol_type = kProtocolType;
  for (const Assignor& assignor : options_.offered) {
    auto& added = request.protocols.emplace_back();
    added.name = assignor.protocol;
    added.metadata = write_embedded(subscription);
  }
  return admin_call<Joined>("joinGroup", group_, std::move(request));
}

Result<bool, Error> ClassicMember::take(const Joined& joined) {
  const bool needs_id = joined.error_code == protocol::wire(ErrorCode::kMemberIdRequired);
  if (joined.error_code != 0 && !needs_id) return refusal(joined.error_code);
  membership_.member = joined.member_id;
  if (needs_id) return false;
  membership_.generation = joined.generation_id;
  is_member_ = true;
  for (const auto& [member, subscription] : subscriptions_in(joined))  // only the leader gets them
    for (const std::string& topic : subscription.topics) watched_[topic] = 0;
  return true;
}

std::vector<std::string> ClassicMember::watched() const {
  std::vector<std::string> names;
  for (const auto& [name, count] : watched_) names.push_back(name);
  return names;
}

bool ClassicMember::is_outdated(const std::vector<Topic>& found) const {
  return std::ranges::any_of(watched_,
                             [&](const auto& one) { return partitions_of(found, one.first) != one.second; });
}

AdminCall<std::vector<TopicPartition>> ClassicMember::synchronize(const Joined& joined,
                                                                  const std::vector<Topic>& found) {
  for (auto& [name, count] : watched_) count = partitions_of(found, name);
  auto request = member_request<protocol::SyncGroupRequest>(group_, membership_);
  request.protocol_type = kProtocolType;
  request.protocol_name = joined.protocol_name;
  add_assignments(joined, watched_, request);
  return admin_call<protocol::SyncGroupResponse>(
      "syncGroup", group_, std::move(request),
      [](const auto& response) { return outcome_of(response, assigned_partitions(response.assignment)); });
}

AdminCall<void> ClassicMember::heartbeat() const {
  using Response = protocol::HeartbeatResponse;
  return admin_call<Response>("heartbeat", group_,
                              member_request<protocol::HeartbeatRequest>(group_, membership_),
                              first_error<Response>);
}

bool ClassicMember::take_error(ErrorCode error) {
  if (error == ErrorCode::kRebalanceInProgress) return true;
  if (error != ErrorCode::kUnknownMemberId && error != ErrorCode::kIllegalGeneration) return false;
  // After a wrong generation the id stays: with a new one, the rebalance would wait for the old one.
  if (error == ErrorCode::kUnknownMemberId) membership_.member.clear();
  is_member_ = false;
  return true;
}

}  // namespace barnabas::client
