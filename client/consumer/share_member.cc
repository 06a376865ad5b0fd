#include "client/consumer/share_member.h"

#include <algorithm>

#include "common/random.h"
#include "protocol/messages/share_group_heartbeat_request.h"

namespace barnabas::client {
namespace {

using protocol::ErrorCode;

constexpr std::int32_t kLastEpoch = -1;  // of sessions and members: ends them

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

void acknowledge(AcknowledgedRanges& ranges, std::int64_t first, std::int64_t last, Acknowledgement type) {
  if (!ranges.empty() && ranges.back().type == type && ranges.back().last + 1 == first)
    ranges.back().last = last;
  else
    ranges.push_back({first, last, type});
}

// Leaves out the offsets before `offset`, which have no records.
void AcquiredRecords::skip_to(std::int64_t offset) {
  for (; range_ < ranges_.size(); ++range_) {
    const auto& range = ranges_[range_];
    next_ = std::max(next_, range.first_offset);
    const std::int64_t last = std::min(range.last_offset, offset - 1);
    if (next_ <= last) acknowledge(acknowledged_, next_, last, Acknowledgement::kGap);
    next_ = std::max(next_, last + 1);
    if (range.last_offset >= offset) return;
  }
}

std::optional<std::int16_t> AcquiredRecords::find(std::int64_t offset) {
  skip_to(offset);
  if (range_ == ranges_.size() || ranges_[range_].first_offset > offset) return std::nullopt;
  next_ = offset + 1;
  return ranges_[range_].delivery_count;
}

ShareMember::ShareMember(ShareOptions chosen)
    : options(std::move(chosen)), id(Uuid::random(*system_random()).to_string()) {}

AdminCall<ShareMember::Response> ShareMember::heartbeat_with(std::int32_t epoch) const {
  protocol::ShareGroupHeartbeatRequest request;
  request.group_id = options.group;
  request.member_id = id;
  request.member_epoch = epoch;
  if (epoch == 0) request.subscribed_topic_names = {options.topic};
  return admin_call<Response>("shareGroupHeartbeat", group_, std::move(request));
}

AdminCall<ShareMember::Response> ShareMember::leave() const {
  return heartbeat_with(kLastEpoch);
}

std::optional<ShareMember::Assignment> ShareMember::take(const Response& response) {
  const ErrorCode error = protocol::error_from_wire(response.error_code);
  if (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch) {
    epoch_ = 0;
    return Assignment{.ends_sessions = true};
  }
  if (error != ErrorCode::kNone) return std::nullopt;
  epoch_ = response.member_epoch;
  if (!response.assignment) return std::nullopt;
  Assignment assignment;
  for (const auto& topic : response.assignment->topic_partitions) {  // there is only one topic
    assignment.topic = topic.topic_id;
    assignment.partitions.insert(topic.partitions.begin(), topic.partitions.end());
  }
  return assignment;
}

protocol::ShareFetchRequest ShareSession::fetch(const ShareMember& member, Uuid topic_id,
                                                const Partitions& wanted) {
  protocol::ShareFetchRequest request;
  request.group_id = member.options.group;
  request.member_id = member.id;
  request.share_session_epoch = epoch_;
  request.max_wait_ms = static_cast<std::int32_t>(member.options.fetch_wait.count());
  request.min_bytes = member.options.least_fetch_bytes;
  request.max_bytes = member.options.fetch_bytes;
  request.max_records = request.batch_size = member.options.most_records;
  Partitions named;  // those that are new in the session, or have acknowledgements
  std::ranges::set_difference(wanted, partitions_, std::inserter(named, named.end()));
  for (const auto& [partition, ranges] : acknowledged_) named.insert(partition);
  if (!named.empty()) {
    auto& topic = request.topics.emplace_back();
    topic.topic_id = topic_id;
    for (const std::int32_t index : named) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      if (const auto found = acknowledged_.find(index); found != acknowledged_.end())
        put(found->second, partition);
    }
  }
  std::vector<std::int32_t> forgotten;
  std::ranges::set_difference(partitions_, wanted, std::back_inserter(forgotten));
  if (!forgotten.empty()) {
    auto& topic = request.forgotten_topics_data.emplace_back();
    topic.topic_id = topic_id;
    topic.partitions = std::move(forgotten);
  }
  partitions_ = wanted;
  acknowledged_.clear();
  return request;
}

bool ShareSession::advance(ErrorCode error) {
  epoch_ = epoch_ == INT32_MAX ? 1 : epoch_ + 1;
  return error != ErrorCode::kShareSessionNotFound && error != ErrorCode::kInvalidShareSessionEpoch &&
         error != ErrorCode::kShareSessionLimitReached;
}

Result<bool, Error> ShareSession::read(const std::string& topic,
                                       const protocol::ShareFetchResponse::PartitionData& data, See see) {
  if (data.acquired_records.empty()) return true;
  const TopicPartition partition{topic, data.partition_index};
  AcknowledgedRanges& acknowledged = acknowledged_[data.partition_index];
  AcquiredRecords acquired(data.acquired_records, acknowledged);
  const auto see_acquired = [&](ReceivedRecord record) {
    record.delivery_count = acquired.find(record.offset);
    if (!record.delivery_count) return true;
    const Verdict verdict = see(record);
    acknowledge(acknowledged, record.offset, record.offset, verdict.type);
    return verdict.goes_on;
  };
  Position position{data.acquired_records.front().first_offset};
  auto more = read_fetched(partition, data.records ? data.records->contiguous() : ByteView(), {}, position,
                           see_acquired);
  if (more && *more) acquired.finish();
  return more;
}

protocol::ShareAcknowledgeRequest ShareSession::close(const ShareMember& member, Uuid topic_id) const {
  protocol::ShareAcknowledgeRequest request;
  request.group_id = member.options.group;
  request.member_id = member.id;
  request.share_session_epoch = kLastEpoch;
  if (!acknowledged_.empty()) request.topics.emplace_back().topic_id = topic_id;
  for (const auto& [index, ranges] : acknowledged_) {
    auto& partition = request.topics.front().partitions.emplace_back();
    partition.partition_index = index;
    put(ranges, partition);
  }
  return request;
}

}  // namespace barnabas::client
