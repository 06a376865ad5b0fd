#include "admin/cluster/offsets.h"

#include <utility>

#include "admin/cluster/errors.h"
#include "admin/cluster/topics.h"
#include "protocol/messages/list_offsets_request.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::ErrorCode;

}  // namespace

Leaders leaders_of(const std::vector<TopicInfo>& topics) {
  Leaders leaders;
  for (const TopicInfo& topic : topics) {
    for (const PartitionInfo& partition : topic.partitions)
      if (partition.leader >= 0) leaders[{topic.name, partition.partition}] = partition.leader;
  }
  return leaders;
}

OffsetSearch::OffsetSearch(Requester& requester, const Leaders& partitions, std::int64_t timestamp_ms,
                           Isolation isolation) {
  std::map<std::int32_t, protocol::ListOffsetsRequest> requests;  // by broker
  for (const auto& [partition, leader] : partitions) {
    protocol::ListOffsetsRequest& request = requests[leader];
    request.replica_id = -1;
    request.isolation_level = static_cast<std::int8_t>(isolation);
    if (request.topics.empty() || request.topics.back().name != partition.topic)
      request.topics.emplace_back().name = partition.topic;
    auto& wanted = request.topics.back().partitions.emplace_back();
    wanted.partition_index = partition.partition;
    wanted.timestamp = timestamp_ms;
  }
  for (auto& [broker, request] : requests)
    pending_.push_back(requester.to_node<protocol::ListOffsetsResponse>(broker, std::move(request)));
}

Outcome<Offsets> OffsetSearch::get() {
  Offsets offsets;
  for (auto& pending : pending_) {
    const auto response = pending.get();
    if (!response) return unexpected(response.error());
    for (const auto& topic : response->topics) {
      for (const auto& partition : topic.partitions) {
        const ErrorCode error = protocol::error_from_wire(partition.error_code);
        // The leader has not learned of the partition yet, or the topic was just deleted.
        if (error == ErrorCode::kUnknownTopicOrPartition) return refuse(ErrorCode::kNotLeaderOrFollower);
        if (error != ErrorCode::kNone) return refuse(error);
        if (partition.offset >= 0) offsets[{topic.name, partition.partition_index}] = partition.offset;
      }
    }
  }
  return offsets;
}

Outcome<OffsetRange> offset_range(Requester& requester, const TopicPartition& partition) {
  const auto topics = find_topics(requester, {partition.topic});
  if (!topics) return unexpected(topics.error());
  if (topics->empty() || partition.partition >= std::ssize(topics->front().partitions))
    return refuse(ErrorCode::kUnknownTopicOrPartition);
  const Leaders leaders = leaders_of(*topics);
  const auto leader = leaders.find(partition);
  if (leader == leaders.end()) return refuse(ErrorCode::kLeaderNotAvailable);
  const Leaders wanted{*leader};
  OffsetSearch first(requester, wanted, OffsetSearch::kEarliest, Isolation::kCommitted);
  OffsetSearch last(requester, wanted, OffsetSearch::kLatest, Isolation::kCommitted);
  const auto earliest = first.get(), latest = last.get();
  if (!earliest || !latest) return unexpected(earliest ? latest.error() : earliest.error());
  if (earliest->empty() || latest->empty()) return refuse(ErrorCode::kUnknownTopicOrPartition);
  return OffsetRange{earliest->begin()->second, latest->begin()->second};
}

}  // namespace barnabas::admin::cluster
