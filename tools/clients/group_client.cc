#include "tools/clients/group_client.h"

#include <algorithm>
#include <thread>

#include "common/logging.h"
#include "protocol/messages/consumer_protocol_assignment.h"
#include "protocol/messages/consumer_protocol_subscription.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"
#include "protocol/messages/join_group_request.h"
#include "protocol/messages/leave_group_request.h"
#include "protocol/messages/leave_group_response.h"
#include "protocol/messages/sync_group_request.h"
#include "protocol/messages/sync_group_response.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "tools/admin/topics.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger logger("org.apache.kafka.clients.consumer.internals.ConsumerCoordinator");

constexpr std::string_view kProtocolType = "consumer";
constexpr std::string_view kRange = "range";
constexpr std::int16_t kFormat = 1;          // of subscriptions and assignments
constexpr std::int16_t kLeaveOneMember = 2;  // the newest version of LeaveGroup without a list of members
constexpr std::chrono::milliseconds kLeaveTimeout{1000};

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

AdminSettings patient(AdminSettings settings, std::chrono::milliseconds rebalance_timeout) {
  settings.request_timeout = std::max(settings.request_timeout, rebalance_timeout + std::chrono::seconds(5));
  settings.api_timeout = std::max(settings.api_timeout, settings.request_timeout);
  return settings;
}

}  // namespace

std::map<std::string, std::vector<TopicPartition>> assign_by_range(
    const Subscriptions& members, const std::map<std::string, std::int32_t>& topics) {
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
    logger.warn("Cannot leave group ", settings_.group, ": ", failure.message());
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
  protocol::ConsumerProtocolSubscription subscription;
  subscription.topics.assign(topics.begin(), topics.end());
  protocol::JoinGroupRequest request;
  request.group_id = settings_.group;
  request.session_timeout_ms = static_cast<std::int32_t>(settings_.session_timeout.count());
  request.rebalance_timeout_ms = static_cast<std::int32_t>(settings_.rebalance_timeout.count());
  request.group_instance_id = settings_.instance_id;
  request.protocol_type = kProtocolType;
  auto& offered = request.protocols.emplace_back();
  offered.name = kRange;
  offered.metadata = write_embedded(subscription);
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
  protocol::SyncGroupRequest request;
  request.group_id = settings_.group;
  request.generation_id = generation_;
  request.member_id = member_;
  request.group_instance_id = settings_.instance_id;
  request.protocol_type = kProtocolType;
  request.protocol_name = kRange;
  if (joined.leader == member_) {
    Subscriptions members;
    std::map<std::string, std::int32_t> topics;
    for (const auto& member : joined.members) {
      auto& subscribed = members[member.member_id];
      for (std::string& topic :
           read_embedded<protocol::ConsumerProtocolSubscription>(member.metadata).topics) {
        const auto found = topics.contains(topic) ? std::nullopt : find_topic(admin_, topic, false);
        if (found) topics[topic] = static_cast<std::int32_t>(found->partitions.size());
        subscribed.insert(std::move(topic));
      }
    }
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
  }
  const auto response = ask<protocol::SyncGroupResponse>("syncGroup", request);
  if (!still_belongs(response.error_code)) return std::nullopt;
  std::vector<TopicPartition> partitions;
  for (const auto& topic :
       read_embedded<protocol::ConsumerProtocolAssignment>(response.assignment).assigned_partitions)
    for (const std::int32_t partition : topic.partitions) partitions.push_back({topic.topic, partition});
  return partitions;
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
    logger.warn("Offset commit failed for group ", settings_.group, ": ", failure.message());
  }
}

void GroupClient::commit_now(const Positions& positions) {
  CommittedOffsets offsets;
  for (const auto& [partition, offset] : positions) offsets[partition] = {offset};
  commit_offsets(admin_, settings_.group, offsets, {member_, generation_, settings_.instance_id});
}

}  // namespace barnabas::tools
