#include "tools/admin/offsets.h"

#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "tools/admin/topics.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

using Offsets = std::map<TopicPartition, Result<std::int64_t, Failure>>;

protocol::ListOffsetsRequest request_for(const std::vector<TopicPartition>& partitions,
                                         std::int64_t timestamp, bool committed_only) {
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.isolation_level = committed_only ? 1 : 0;
  request.timeout_ms = 30'000;
  for (const TopicPartition& each : partitions) {
    if (request.topics.empty() || request.topics.back().name != each.topic)
      request.topics.emplace_back().name = each.topic;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = each.partition;
    partition.timestamp = timestamp;
  }
  return request;
}

}  // namespace

Offsets list_offsets(AdminClient& admin, const std::vector<TopicPartition>& partitions,
                     std::int64_t timestamp, bool committed_only) {
  Offsets offsets;
  std::map<TopicPartition, Failure> errors;
  for (const auto& [leader, led] : by_leader(admin, {partitions.begin(), partitions.end()}, errors)) {
    const auto response = admin.ask<protocol::ListOffsetsResponse>(
        "listOffsets", node(leader), request_for(led, timestamp, committed_only));
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        const auto code = protocol::error_from_wire(partition.error_code);
        const TopicPartition key{topic.name, partition.partition_index};
        if (code == ErrorCode::kNone)
          offsets.emplace(key, partition.offset);
        else
          errors.emplace(key, Failure(code));
      }
    }
  }
  for (const auto& [partition, error] : errors) offsets.emplace(partition, unexpected(error));
  return offsets;
}

std::map<TopicPartition, std::int64_t> require_offsets(AdminClient& admin,
                                                       const std::vector<TopicPartition>& partitions,
                                                       std::int64_t timestamp) {
  std::map<TopicPartition, std::int64_t> offsets;
  for (const auto& [partition, offset] : list_offsets(admin, partitions, timestamp)) {
    if (!offset) throw Failure(offset.error());
    offsets[partition] = *offset;
  }
  return offsets;
}

}  // namespace barnabas::tools
