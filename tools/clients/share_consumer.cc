#include "tools/clients/share_consumer.h"

#include <algorithm>

#include "common/logging.h"
#include "common/random.h"
#include "protocol/messages/share_acknowledge_request.h"
#include "protocol/messages/share_acknowledge_response.h"
#include "protocol/messages/share_group_heartbeat_request.h"
#include "protocol/messages/share_group_heartbeat_response.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger share_consumer_logger("org.apache.kafka.clients.consumer");

constexpr std::int32_t kLastEpoch = -1;  // of sessions and members: ends them
constexpr std::chrono::milliseconds kCloseTimeout{2000};
constexpr std::chrono::milliseconds kAssignmentCheck{50};

// Appends acknowledgements to a partition of ShareFetch or ShareAcknowledge.
template <class Partition>
void put(const AcknowledgedRanges& ranges, Partition& partition) {
  for (const AcknowledgedRange& range : ranges) {
    auto& batch = partition.acknowledgement_batches.emplace_back();
    batch.first_offset = range.first;
    batch.last_offset = range.last;
    batch.acknowledge_types = {static_cast<std::int8_t>(range.type)};
  }
}

}  // namespace

ShareConsumer::ShareConsumer(ShareSettings settings)
    : settings_(std::move(settings)),
      member_(Uuid::random(*system_random()).to_string()),
      group_admin_(settings_.connection),
      coordinator_{settings_.group},
      admin_(settings_.connection),
      fetching_(settings_.connection) {
  heartbeats_.emplace([this] { heartbeat(); });
}

std::size_t ShareConsumer::poll(Time deadline, See see) {
  for (;;) {
    take_assignments();
    fetch();
    Time until = std::min(deadline, steady_clock::now() + kAssignmentCheck);
    if (!knows_leaders()) until = std::min(until, next_search_);
    if (const auto answer = answers_.pop(until)) {
      busy_.erase(answer->node);
      if (const std::size_t count = take(*answer, see); count > 0) return count;
    }
    if (steady_clock::now() >= deadline) return 0;
  }
}

void ShareConsumer::heartbeat() {
  if (steady_clock::now() < next_heartbeat_) return;
  protocol::ShareGroupHeartbeatRequest request;
  request.group_id = settings_.group;
  request.member_id = member_;
  request.member_epoch = epoch_;
  if (epoch_ == 0) request.subscribed_topic_names = {settings_.topic};
  const auto response =
      group_admin_.ask<protocol::ShareGroupHeartbeatResponse>("shareGroupHeartbeat", coordinator_, request);
  const ErrorCode error = protocol::error_from_wire(response.error_code);
  if (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch) {
    epoch_ = 0;
    return assignments_.push({.topic = {}, .partitions = {}, .ends_sessions = true});
  }
  throw_if_error(response.error_code, response.error_message);
  epoch_ = response.member_epoch;
  next_heartbeat_ = steady_clock::now() + std::chrono::milliseconds(response.heartbeat_interval_ms);
  if (!response.assignment) return;
  Assignment assignment;
  for (const auto& topic : response.assignment->topic_partitions) {  // there is only one topic
    assignment.topic = topic.topic_id;
    assignment.partitions.insert(topic.partitions.begin(), topic.partitions.end());
  }
  assignments_.push(std::move(assignment));
}

void ShareConsumer::take_assignments() {
  heartbeats_->check();
  while (auto assignment = assignments_.pop({})) {
    if (assignment->ends_sessions) sessions_.clear();
    if (!assignment->partitions.empty()) assigned_topic_ = assignment->topic;
    assigned_ = std::move(assignment->partitions);
  }
}

bool ShareConsumer::knows_leaders() const {
  if (!topic_ || assigned_.empty()) return topic_.has_value();
  return topic_->id == assigned_topic_ && std::ranges::all_of(topic_->partitions, [this](const auto& each) {
           return each.leader >= 0 || !assigned_.contains(each.index);
         });
}

void ShareConsumer::find_leaders() {
  next_search_ = steady_clock::now() + settings_.connection.retry_backoff;
  topic_ = find_topic(admin_, settings_.topic, settings_.creates_topic);
}

// Sends a fetch to each broker that has none under way, if there is something to fetch or to say.
void ShareConsumer::fetch() {
  if (!knows_leaders() && steady_clock::now() >= next_search_) find_leaders();
  std::map<std::int32_t, Partitions> wanted;
  for (const auto& [node, session] : sessions_) wanted[node];
  if (topic_ && topic_->id == assigned_topic_) {
    for (const Partition& partition : topic_->partitions)
      if (partition.leader >= 0 && assigned_.contains(partition.index))
        wanted[partition.leader].insert(partition.index);
  }
  for (const auto& [node, partitions] : wanted) {
    Session& session = sessions_[node];
    const bool idle = partitions.empty() && session.partitions.empty() && session.acknowledged.empty();
    if (!idle && !busy_.contains(node)) fetch_from(node, session, partitions);
  }
}

void ShareConsumer::fetch_from(std::int32_t leader, Session& session, const Partitions& wanted) {
  protocol::ShareFetchRequest request;
  request.group_id = settings_.group;
  request.member_id = member_;
  request.share_session_epoch = session.epoch;
  request.max_wait_ms = static_cast<std::int32_t>(settings_.fetch_wait.count());
  request.min_bytes = settings_.least_fetch_bytes;
  request.max_bytes = settings_.fetch_bytes;
  request.max_records = request.batch_size = settings_.most_records;
  Partitions named;  // those that are new in the session, or have acknowledgements
  std::ranges::set_difference(wanted, session.partitions, std::inserter(named, named.end()));
  for (const auto& [partition, ranges] : session.acknowledged) named.insert(partition);
  if (!named.empty()) {
    auto& topic = request.topics.emplace_back();
    topic.topic_id = assigned_topic_;
    for (const std::int32_t index : named) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      if (const auto found = session.acknowledged.find(index); found != session.acknowledged.end())
        put(found->second, partition);
    }
  }
  std::vector<std::int32_t> forgotten;
  std::ranges::set_difference(session.partitions, wanted, std::back_inserter(forgotten));
  if (!forgotten.empty()) {
    auto& topic = request.forgotten_topics_data.emplace_back();
    topic.topic_id = assigned_topic_;
    topic.partitions = std::move(forgotten);
  }
  session.partitions = wanted;
  session.acknowledged.clear();
  busy_.insert(leader);
  fetching_.sender().send_to_node<protocol::ShareFetchResponse>(
      leader, std::move(request), {.timeout = settings_.connection.request_timeout + settings_.fetch_wait},
      [this, leader](Result<protocol::ShareFetchResponse, client::Error> response) {
        answers_.push({leader, std::move(response)});
      });
}

std::size_t ShareConsumer::take(const Answer& answer, See see) {
  const auto found = sessions_.find(answer.node);
  if (found == sessions_.end()) return 0;  // the member has joined again
  if (!answer.response) {
    if (answer.response.error().kind == client::Error::Kind::kUnsupportedVersion)
      throw Failure(ErrorCode::kUnsupportedVersion, answer.response.error().message);
    sessions_.erase(found);  // it ends with the connection
    topic_.reset();
    return 0;
  }
  const protocol::ShareFetchResponse& response = *answer.response;
  const ErrorCode error = protocol::error_from_wire(response.error_code);
  if (error == ErrorCode::kShareSessionNotFound || error == ErrorCode::kInvalidShareSessionEpoch ||
      error == ErrorCode::kShareSessionLimitReached) {
    sessions_.erase(found);
    return 0;
  }
  Session& session = found->second;
  session.epoch = session.epoch == INT32_MAX ? 1 : session.epoch + 1;
  if (error != ErrorCode::kNone) {
    take_error(response.error_code, response.error_message);
    return 0;
  }
  std::size_t count = 0;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      if (data.acknowledge_error_code != 0) {
        share_consumer_logger.warn(
            "Cannot acknowledge records of ", settings_.topic, "-", data.partition_index, ": ",
            Failure(protocol::error_from_wire(data.acknowledge_error_code), data.acknowledge_error_message)
                .message());
      }
      if (data.error_code != 0)
        take_error(data.error_code, data.error_message);
      else if (goes_on_)
        count += read(data.partition_index, data, session, see);
    }
  }
  return count;
}

std::size_t ShareConsumer::read(std::int32_t index, const protocol::ShareFetchResponse::PartitionData& data,
                                Session& session, See see) {
  if (data.acquired_records.empty()) return 0;
  const TopicPartition partition{settings_.topic, index};
  AcknowledgedRanges& acknowledged = session.acknowledged[index];
  AcquiredRecords acquired(data.acquired_records, acknowledged);
  std::size_t count = 0;
  const auto see_acquired = [&](ReceivedRecord record) {
    record.delivery_count = acquired.find(record.offset);
    if (!record.delivery_count) return true;
    ++count;
    const Verdict verdict = see(record);
    acknowledge(acknowledged, record.offset, record.offset, verdict.type);
    return verdict.goes_on;
  };
  client::Position position{data.acquired_records.front().first_offset};
  const auto more = client::read_fetched(partition, data.records ? data.records->contiguous() : ByteView(),
                                         {}, position, see_acquired);
  if (!more) throw failure_of(more.error());
  goes_on_ = *more;
  if (goes_on_) acquired.finish();
  return count;
}

void ShareConsumer::take_error(std::int16_t code, const std::optional<std::string>& message) {
  const ErrorCode error = protocol::error_from_wire(code);
  if (error != ErrorCode::kUnknownTopicOrPartition && error != ErrorCode::kUnknownTopicId &&
      !protocol::is_retriable(error))
    throw Failure(error, message);
  topic_.reset();
}

void ShareConsumer::forget_acknowledgements() {
  for (auto& [node, session] : sessions_) session.acknowledged.clear();
}

void ShareConsumer::close() {
  heartbeats_.reset();
  fetching_.limit_time(kCloseTimeout);
  group_admin_.limit_time(kCloseTimeout);
  try {
    for (const auto& [leader, session] : sessions_) {
      if (session.epoch == 0) continue;
      protocol::ShareAcknowledgeRequest request;
      request.group_id = settings_.group;
      request.member_id = member_;
      request.share_session_epoch = kLastEpoch;
      if (!session.acknowledged.empty()) request.topics.emplace_back().topic_id = assigned_topic_;
      for (const auto& [index, ranges] : session.acknowledged) {
        auto& partition = request.topics.front().partitions.emplace_back();
        partition.partition_index = index;
        put(ranges, partition);
      }
      const auto response =
          fetching_.ask<protocol::ShareAcknowledgeResponse>("shareAcknowledge", node(leader), request);
      throw_if_error(response.error_code, response.error_message);
    }
    if (epoch_ == 0) return;
    protocol::ShareGroupHeartbeatRequest request;
    request.group_id = settings_.group;
    request.member_id = member_;
    request.member_epoch = kLastEpoch;
    group_admin_.ask<protocol::ShareGroupHeartbeatResponse>("shareGroupHeartbeat", coordinator_, request);
  } catch (const Failure& failure) {
    share_consumer_logger.warn("Cannot leave share group ", settings_.group,
                               " in order: ", failure.message());
  }
}

}  // namespace barnabas::tools
