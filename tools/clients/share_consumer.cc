#include "tools/clients/share_consumer.h"

#include <algorithm>

#include "common/logging.h"
#include "protocol/messages/share_acknowledge_response.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger share_consumer_logger("org.apache.kafka.clients.consumer");

constexpr std::chrono::milliseconds kCloseTimeout{2000};
constexpr std::chrono::milliseconds kAssignmentCheck{50};

}  // namespace

ShareConsumer::ShareConsumer(ShareSettings settings)
    : settings_(std::move(settings)),
      member_(settings_),
      group_admin_(settings_.connection),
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
  const auto response = group_admin_.call(member_.heartbeat());
  if (response.error_code == 0)
    next_heartbeat_ = steady_clock::now() + std::chrono::milliseconds(response.heartbeat_interval_ms);
  if (auto assignment = member_.take(response)) return assignments_.push(std::move(*assignment));
  throw_if_error(response.error_code, response.error_message);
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
    if ((partitions.empty() && session.is_idle()) || busy_.contains(node)) continue;
    busy_.insert(node);
    fetching_.sender().send_to_node<protocol::ShareFetchResponse>(
        node, session.fetch(member_, assigned_topic_, partitions),
        {.timeout = settings_.connection.request_timeout + settings_.fetch_wait},
        [this, leader = node](Result<protocol::ShareFetchResponse, client::Error> response) {
          answers_.push({leader, std::move(response)});
        });
  }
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
  Session& session = found->second;
  if (!session.advance(protocol::error_from_wire(response.error_code))) {
    sessions_.erase(found);
    return 0;
  }
  if (response.error_code != 0) {
    take_error(response.error_code, response.error_message);
    return 0;
  }
  std::size_t count = 0;
  const auto counting = [&](const ReceivedRecord& record) {
    ++count;
    return see(record);
  };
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
        goes_on_ = value_of(session.read(settings_.topic, data, counting));
    }
  }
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
  for (auto& [node, session] : sessions_) session.forget_acknowledgements();
}

void ShareConsumer::close() {
  heartbeats_.reset();
  fetching_.limit_time(kCloseTimeout);
  group_admin_.limit_time(kCloseTimeout);
  try {
    for (const auto& [leader, session] : sessions_) {
      if (!session.has_begun()) continue;
      const auto response = fetching_.call(client::admin_call<protocol::ShareAcknowledgeResponse>(
          "shareAcknowledge", node(leader), session.close(member_, assigned_topic_)));
      throw_if_error(response.error_code, response.error_message);
    }
    if (member_.is_member()) group_admin_.call(member_.leave());
  } catch (const Failure& failure) {
    share_consumer_logger.warn("Cannot leave share group ", settings_.group,
                               " in order: ", failure.message());
  }
}

}  // namespace barnabas::tools
