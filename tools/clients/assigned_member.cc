#include "tools/clients/assigned_member.h"

#include <algorithm>
#include <thread>

#include "common/logging.h"
#include "common/random.h"
#include "tools/admin/topics.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger member_logger("org.apache.kafka.clients.consumer.internals.ConsumerHeartbeatRequestManager");

// Member epochs with a meaning of their own.
constexpr std::int32_t kJoin = 0;
constexpr std::int32_t kLeave = -1;
constexpr std::int32_t kLeaveForAWhile = -2;  // a member with an instance id
constexpr std::chrono::milliseconds kInstanceRetry{500};

}  // namespace

AssignedMember::AssignedMember(GroupSettings settings) : GroupClient(std::move(settings)) {
  member_ = Uuid::random(*system_random()).to_string();
}

AssignedMember::~AssignedMember() {
  if (generation_ < 0) return;
  admin_.limit_time(settings_.leave_timeout);
  Request request;
  request.member_epoch = settings_.instance_id ? kLeaveForAWhile : kLeave;
  try {
    send(std::move(request));
  } catch (const Failure& failure) {
    member_logger.warn("Cannot leave group ", settings_.group, ": ", failure.message());
  }
  generation_ = -1;  // the classic protocol has nothing to leave
}

std::optional<AssignedMember::Response> AssignedMember::send(Request request) {
  request.group_id = settings_.group;
  request.member_id = member_;
  request.instance_id = settings_.instance_id;
  auto response = ask<Response>("consumerGroupHeartbeat", request);
  switch (const ErrorCode error = protocol::error_from_wire(response.error_code)) {
    case ErrorCode::kNone:
      next_heartbeat_ = steady_clock::now() + std::chrono::milliseconds(response.heartbeat_interval_ms);
      generation_ = response.member_epoch;
      return response;
    case ErrorCode::kUnreleasedInstanceId:  // another member has not left yet
      if (stop_signal() != 0) admin_.stop();
      std::this_thread::sleep_for(kInstanceRetry);
      [[fallthrough]];
    case ErrorCode::kFencedMemberEpoch:
    case ErrorCode::kUnknownMemberId:
      generation_ = -1;
      return std::nullopt;
    default:
      throw Failure(error, response.error_message);
  }
}

void AssignedMember::find_topics(const std::set<std::string>& names) {
  names_.clear();
  for (const std::string& name : names)
    if (const auto topic = find_topic(admin_, name, false)) names_[topic->id] = name;
}

std::vector<TopicPartition> AssignedMember::owned() const {
  std::vector<TopicPartition> partitions;
  for (const auto& [topic, indexes] : owned_) {
    const auto name = names_.find(topic);
    if (name == names_.end()) continue;  // appeared since find_topics(); the next search adds it
    for (const std::int32_t index : indexes) partitions.push_back({name->second, index});
  }
  return partitions;
}

// Only a request with all fields gets the assignment again after a lost response.
bool AssignedMember::report() {
  Request request;
  request.member_epoch = std::max(generation_, kJoin);
  request.subscribed_topic_names.emplace(topics_.begin(), topics_.end());
  request.rebalance_timeout_ms = static_cast<std::int32_t>(settings_.rebalance_timeout.count());
  request.server_assignor = settings_.assignor;
  request.topic_partitions.emplace();
  for (const auto& [topic, indexes] : owned_) {
    auto& added = request.topic_partitions->emplace_back();
    added.topic_id = topic;
    added.partitions.assign(indexes.begin(), indexes.end());
  }
  const auto response = send(std::move(request));
  if (!response || response->assignment) assigned_.clear();
  if (!response) return false;
  if (response->assignment)
    for (const auto& topic : response->assignment->topic_partitions)
      for (const std::int32_t index : topic.partitions) assigned_[topic.topic_id].insert(index);
  return assigned_ == owned_;
}

CommittedOffsets AssignedMember::join(const std::set<std::string>& topics) {
  find_topics(topics);
  topics_ = topics;
  std::vector<TopicPartition> partitions;
  do {
    owned_ = assigned_;
    partitions = owned();
    std::erase_if(held_,
                  [&](const auto& one) { return std::ranges::find(partitions, one) == partitions.end(); });
  } while (!report());
  CommittedOffsets committed = begin(partitions);
  kept_ = std::exchange(held_, {partitions.begin(), partitions.end()});
  return committed;
}

bool AssignedMember::heartbeat() {
  return steady_clock::now() < next_heartbeat_ || report();
}

std::unique_ptr<GroupClient> make_group_client(GroupSettings settings) {
  if (settings.servers_assign) return std::make_unique<AssignedMember>(std::move(settings));
  return std::make_unique<GroupClient>(std::move(settings));
}

}  // namespace barnabas::tools
