#include "client/consumer/assigned_member.h"

#include <algorithm>

#include "common/random.h"
#include "protocol/messages/consumer_group_heartbeat_request.h"

namespace barnabas::client {
namespace {

using protocol::ErrorCode;

// Member epochs with a meaning of their own.
constexpr std::int32_t kJoin = 0;
constexpr std::int32_t kLeave = -1;
constexpr std::int32_t kLeaveForAWhile = -2;  // a member with an instance id

auto heartbeat_request(const Coordinator& group, const Membership& membership, std::int32_t epoch) {
  protocol::ConsumerGroupHeartbeatRequest request;
  request.group_id = group.key;
  request.member_id = membership.member;
  request.member_epoch = epoch;
  request.instance_id = membership.instance_id;
  return request;
}

}  // namespace

AssignedMember::AssignedMember(Coordinator group, MemberOptions options)
    : group_(std::move(group)),
      options_(std::move(options)),
      membership_{.member = Uuid::random(*system_random()).to_string(), .instance_id = options_.instance_id} {
}

std::vector<TopicPartition> AssignedMember::accept(const std::set<std::string>& topics,
                                                   const std::map<Uuid, std::string>& names) {
  topics_ = topics;
  owned_ = assigned_;
  std::vector<TopicPartition> partitions;
  for (const auto& [topic, indexes] : owned_)
    if (const auto name = names.find(topic); name != names.end())
      for (const std::int32_t index : indexes) partitions.push_back({name->second, index});
  return partitions;
}

// Only a request with all fields gets the assignment again after a lost response.
AdminCall<AssignedMember::Response> AssignedMember::heartbeat() const {
  auto request = heartbeat_request(group_, membership_, std::max(membership_.generation, kJoin));
  request.subscribed_topic_names.emplace(topics_.begin(), topics_.end());
  request.rebalance_timeout_ms = static_cast<std::int32_t>(options_.rebalance_timeout.count());
  request.server_assignor = options_.assignor;
  request.topic_partitions.emplace();
  for (const auto& [topic, indexes] : owned_) {
    auto& added = request.topic_partitions->emplace_back();
    added.topic_id = topic;
    added.partitions.assign(indexes.begin(), indexes.end());
  }
  return admin_call<Response>("consumerGroupHeartbeat", group_, std::move(request));
}

AdminCall<AssignedMember::Response> AssignedMember::leave() const {
  const std::int32_t epoch = options_.instance_id ? kLeaveForAWhile : kLeave;
  return admin_call<Response>("consumerGroupHeartbeat", group_,
                              heartbeat_request(group_, membership_, epoch));
}

bool AssignedMember::take(const Response& response) {
  const ErrorCode error = protocol::error_from_wire(response.error_code);
  const bool is_outside = error == ErrorCode::kUnreleasedInstanceId ||
                          error == ErrorCode::kFencedMemberEpoch || error == ErrorCode::kUnknownMemberId;
  if (error != ErrorCode::kNone && !is_outside) return false;
  membership_.generation = is_outside ? -1 : response.member_epoch;
  if (is_outside || response.assignment) assigned_.clear();
  if (!is_outside && response.assignment)
    for (const auto& topic : response.assignment->topic_partitions)
      for (const std::int32_t index : topic.partitions) assigned_[topic.topic_id].insert(index);
  return true;
}

}  // namespace barnabas::client
