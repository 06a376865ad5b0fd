#include "tools/clients/group_client.h"

#include <algorithm>
#include <thread>

#include "client/consumer/assignment.h"
#include "common/logging.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"
#include "protocol/messages/leave_group_request.h"
#include "protocol/messages/leave_group_response.h"
#include "protocol/messages/sync_group_response.h"
#include "tools/admin/topics.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger group_client_logger("org.apache.kafka.clients.consumer.internals.ConsumerCoordinator");

constexpr std::int16_t kLeaveOneMember = 2;  // the newest version of LeaveGroup without a list of members
constexpr std::chrono::milliseconds kLeaveTimeout{1000};

AdminSettings patient(AdminSettings settings, std::chrono::milliseconds rebalance_timeout) {
  settings.request_timeout = std::max(settings.request_timeout, rebalance_timeout + std::chrono::seconds(5));
  settings.api_timeout = std::max(settings.api_timeout, settings.request_timeout);
  return settings;
}

}  // namespace

GroupClient::GroupClient(GroupSettings settings)
    : settings_(std::move(settings)),
      admin_(patient(settings_.connection, settings_.rebalance_timeout)),
      coordinator_{settings_.group} {}

GroupClient::~GroupClient() {
  if (generation_ < 0 || settings_.instance_id) return;
  admin_.limit_time(kLeaveTimeout);
  protocol::LeaveGroupRequest request;
  request.group_id = settings_.group;
  request.member_id = member_;
  try {
    ask<protocol::LeaveGroupResponse>("leaveGroup", request, kLeaveOneMember);
  } catch (const Failure& failure) {
    group_client_logger.warn("Cannot leave group ", settings_.group, ": ", failure.message());
  }
}

bool GroupClient::still_belongs(std::int16_t code) {
  switch (const ErrorCode error = protocol::error_from_wire(code)) {
    case ErrorCode::kNone:
      return true;
    case ErrorCode::kRebalanceInProgress:
      return false;
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kIllegalGeneration:
      member_.clear();
      generation_ = -1;
      return false;
    default:
      throw Failure(error);
  }
}

protocol::JoinGroupResponse GroupClient::enter(const std::set<std::string>& topics) {
  protocol::JoinGroupRequest request = client::join_request(topics);
  request.group_id = settings_.group;
  request.session_timeout_ms = static_cast<std::int32_t>(settings_.session_timeout.count());
  request.rebalance_timeout_ms = static_cast<std::int32_t>(settings_.rebalance_timeout.count());
  request.group_instance_id = settings_.instance_id;
  for (;;) {
    request.member_id = member_;
    auto response = ask<protocol::JoinGroupResponse>("joinGroup", request);
    if (protocol::error_from_wire(response.error_code) == ErrorCode::kMemberIdRequired) {
      member_ = std::move(response.member_id);
    } else if (still_belongs(response.error_code)) {
      member_ = response.member_id;
      generation_ = response.generation_id;
      return response;
    }
  }
}

std::optional<std::vector<TopicPartition>> GroupClient::synchronize(
    const protocol::JoinGroupResponse& joined) {
  const client::Subscriptions members = client::subscriptions_in(joined);
  client::PartitionCounts topics;
  for (const auto& [member, subscribed] : members) {
    for (const std::string& topic : subscribed) {
      const auto found = topics.contains(topic) ? std::nullopt : find_topic(admin_, topic, false);
      if (found) topics[topic] = static_cast<std::int32_t>(found->partitions.size());
    }
  }
  protocol::SyncGroupRequest request = client::sync_request(members, topics);
  request.group_id = settings_.group;
  request.generation_id = generation_;
  request.member_id = member_;
  request.group_instance_id = settings_.instance_id;
  const auto response = ask<protocol::SyncGroupResponse>("syncGroup", request);
  if (!still_belongs(response.error_code)) return std::nullopt;
  return client::assigned_partitions(response.assignment);
}

Positions GroupClient::join(const std::set<std::string>& topics) {
  std::optional<std::vector<TopicPartition>> assigned;
  while (!assigned) assigned = synchronize(enter(topics));
  next_heartbeat_ = steady_clock::now() + settings_.heartbeat_interval;
  return begin(*assigned);
}

Positions GroupClient::begin(const std::vector<TopicPartition>& assigned) {
  const CommittedOffsets offsets = committed_offsets(admin_, settings_.group);
  committed_.clear();
  for (const TopicPartition& partition : assigned) {
    const auto found = offsets.find(partition);
    committed_[partition] = found == offsets.end() ? -1 : found->second.offset;
  }
  next_commit_ = steady_clock::now() + settings_.commit_interval.value_or(std::chrono::milliseconds(0));
  return committed_;
}

bool GroupClient::heartbeat() {
  const Time now = steady_clock::now();
  if (now < next_heartbeat_) return true;
  next_heartbeat_ = now + settings_.heartbeat_interval;
  protocol::HeartbeatRequest request;
  request.group_id = settings_.group;
  request.generation_id = generation_;
  request.member_id = member_;
  request.group_instance_id = settings_.instance_id;
  return still_belongs(ask<protocol::HeartbeatResponse>("heartbeat", request).error_code);
}

void GroupClient::commit(const Positions& positions, bool now) {
  if (!settings_.commit_interval || generation_ < 0) return;
  if (!now && steady_clock::now() < next_commit_) return;
  next_commit_ = steady_clock::now() + *settings_.commit_interval;
  CommittedOffsets changed;
  for (const auto& [partition, offset] : positions) {
    const auto found = committed_.find(partition);
    if (offset >= 0 && found != committed_.end() && found->second != offset) changed[partition] = {offset};
  }
  if (changed.empty()) return;
  try {
    commit_offsets(admin_, settings_.group, changed, {member_, generation_, settings_.instance_id});
    for (const auto& [partition, committed] : changed) committed_[partition] = committed.offset;
  } catch (const Failure& failure) {
    group_client_logger.warn("Offset commit failed for group ", settings_.group, ": ", failure.message());
  }
}

void GroupClient::commit_now(const Positions& positions) {
  CommittedOffsets offsets;
  for (const auto& [partition, offset] : positions) offsets[partition] = {offset};
  commit_offsets(admin_, settings_.group, offsets, {member_, generation_, settings_.instance_id});
}

}  // namespace barnabas::tools
