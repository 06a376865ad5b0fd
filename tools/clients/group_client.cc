#include "tools/clients/group_client.h"

#include <algorithm>
#include <thread>

#include "common/logging.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"
#include "protocol/messages/leave_group_request.h"
#include "protocol/messages/leave_group_response.h"
#include "protocol/messages/sync_group_response.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger group_client_logger("org.apache.kafka.clients.consumer.internals.ConsumerCoordinator");

constexpr std::int16_t kLeaveOneMember = 2;  // the newest version of LeaveGroup without a list of members
constexpr std::chrono::milliseconds kLeaveTimeout{1000};
constexpr std::chrono::milliseconds kBetweenCounts{10'000};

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
      member_.clear();
      [[fallthrough]];
    case ErrorCode::kIllegalGeneration:  // with a new id, the rebalance would wait for the old one
      generation_ = -1;
      return false;
    default:
      throw Failure(error);
  }
}

protocol::JoinGroupResponse GroupClient::enter(const std::set<std::string>& topics) {
  protocol::JoinGroupRequest request = client::join_request(topics, settings_.offered);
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

client::PartitionCounts GroupClient::count_partitions(const std::set<std::string>& topics) {
  next_count_ = steady_clock::now() + std::min(settings_.connection.cluster.metadata_max_age, kBetweenCounts);
  client::PartitionCounts counts;
  if (topics.empty()) return counts;
  const auto found =
      admin_.wait<client::FoundLeaders>("metadata", [&](const client::Admin& admin, auto done) {
        client::find_leaders(admin, {topics.begin(), topics.end()}, false, std::move(done));
      });
  for (const auto& [name, topic] : found.topics)
    counts[name] = static_cast<std::int32_t>(topic.partitions.size());
  return counts;
}

std::optional<std::vector<TopicPartition>> GroupClient::synchronize(
    const protocol::JoinGroupResponse& joined) {
  watched_ = client::topics_of_members(joined);
  counts_ = count_partitions(watched_);
  protocol::SyncGroupRequest request = client::sync_request(joined, counts_);
  request.group_id = settings_.group;
  request.generation_id = generation_;
  request.member_id = member_;
  request.group_instance_id = settings_.instance_id;
  const auto response = ask<protocol::SyncGroupResponse>("syncGroup", request);
  if (!still_belongs(response.error_code)) return std::nullopt;
  return client::assigned_partitions(response.assignment);
}

CommittedOffsets GroupClient::join(const std::set<std::string>& topics) {
  committed_.clear();  // if the join fails halfway, the old positions must not be committed
  std::optional<std::vector<TopicPartition>> assigned;
  while (!assigned) assigned = synchronize(enter(topics));
  next_heartbeat_ = steady_clock::now() + settings_.heartbeat_interval;
  return begin(*assigned);
}

CommittedOffsets GroupClient::begin(const std::vector<TopicPartition>& assigned) {
  committed_.clear();
  const auto ask = [&](const client::Admin& admin, auto done) {
    client::fetch_stable_offsets(admin, coordinator_, assigned, std::move(done));
  };
  std::optional<CommittedOffsets> offsets;
  while (!offsets) {
    try {
      offsets = admin_.wait<CommittedOffsets>("committed", ask);
    } catch (const Failure& failure) {
      if (failure.code() != ErrorCode::kUnstableOffsetCommit) throw;
      if (stop_signal() != 0) admin_.stop();
      std::this_thread::sleep_for(settings_.connection.retry_backoff);
    }
  }
  for (const TopicPartition& partition : assigned) committed_[partition] = (*offsets)[partition];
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
  return still_belongs(ask<protocol::HeartbeatResponse>("heartbeat", request).error_code) &&
         (now < next_count_ || count_partitions(watched_) == counts_);
}

void GroupClient::commit(const Consumer& consumer, bool now) {
  if (!settings_.commit_interval || generation_ < 0) return;
  if (!now && steady_clock::now() < next_commit_) return;
  next_commit_ = steady_clock::now() + *settings_.commit_interval;
  CommittedOffsets changed;
  for (const auto& [partition, one] : consumer.to_commit(consumer.positions())) {
    const auto found = committed_.find(partition);
    if (one.offset >= 0 && found != committed_.end() && found->second.offset != one.offset)
      changed[partition] = one;
  }
  if (changed.empty()) return;
  try {
    commit_offsets(admin_, settings_.group, changed, {member_, generation_, settings_.instance_id});
    for (const auto& [partition, committed] : changed) committed_[partition] = committed;
  } catch (const Failure& failure) {
    group_client_logger.warn("Offset commit failed for group ", settings_.group, ": ", failure.message());
  }
}

void GroupClient::commit_now(const CommittedOffsets& offsets) {
  commit_offsets(admin_, settings_.group, offsets, {member_, generation_, settings_.instance_id});
}

}  // namespace barnabas::tools
