#include "broker/fetch/repair_fetch.h"

#include <algorithm>

#include "broker/error_mapping.h"
#include "broker/fetch/fetch_reader.h"
#include "storage/damage/intact_batches.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

ErrorCode read_intact_records(Partition& partition, std::int64_t offset, std::int64_t max_bytes,
                              protocol::FetchResponse::PartitionData& data) {
  storage::Log& log = partition.log();
  if (offset < log.local_start_offset()) {
    auto read = log.read(offset, max_bytes, true, storage::ReadBound::kHighWatermark);
    if (!read) return error_code_of(read.error().code);
    data.records = std::move(read->records);
    return ErrorCode::kNone;
  }
  auto intact = storage::read_intact(log, offset, max_bytes);
  // Segments that retention has deleted meanwhile would look like the gap of a compaction.
  if (offset < log.local_start_offset()) return ErrorCode::kOffsetNotAvailable;
  if (!intact) return error_code_of(intact.error().code);
  if (intact->records.empty()) {
    data.log_start_offset = intact->next_offset;
    return ErrorCode::kCorruptMessage;
  }
  data.records->append(SharedBytes::own(std::move(intact->records)));
  return ErrorCode::kNone;
}

ErrorCode answer_repair(const FetchService& service, Partition& partition, std::int64_t offset,
                        std::int64_t max_bytes, protocol::FetchResponse::PartitionData& data) {
  if (const ErrorCode error = partition.check_replica(-1); error != ErrorCode::kNone) return error;
  data.log_start_offset = partition.log().log_start_offset();
  data.high_watermark = partition.log().log_end_offset();
  if (offset < data.log_start_offset || offset >= data.high_watermark) return ErrorCode::kOffsetOutOfRange;
  ReplicationQuota* quota = partition.is_throttled_leader() ? service.quota : nullptr;
  if (quota != nullptr && quota->is_exceeded()) return ErrorCode::kNone;
  const ErrorCode error = read_intact_records(partition, offset, max_bytes, data);
  if (quota != nullptr) quota->record(static_cast<std::int64_t>(data.records->size()));
  // The log start has moved meanwhile. With the old one, the caller would conclude that this log ends here.
  return error == ErrorCode::kOffsetOutOfRange ? ErrorCode::kOffsetNotAvailable : error;
}

}  // namespace

protocol::FetchResponse read_for_repair(const FetchService& service, const protocol::FetchRequest& request) {
  protocol::FetchResponse response;
  if (request.topics.empty() || request.topics.front().partitions.empty()) return response;
  const auto& topic = request.topics.front();
  const auto& wanted = topic.partitions.front();
  auto& answered = response.responses.emplace_back();
  answered.topic = topic.topic;
  answered.topic_id = topic.topic_id;
  auto& data = answered.partitions.emplace_back();
  data.partition_index = wanted.partition;
  data.records.emplace();
  const auto found =
      find_partition(service.partitions, {FetchTopic(topic.topic_id, topic.topic), wanted.partition});
  const std::int32_t max_bytes = std::min(wanted.partition_max_bytes, service.max_bytes);
  data.error_code = static_cast<std::int16_t>(
      found ? answer_repair(service, **found, wanted.fetch_offset, max_bytes, data) : found.error());
  return response;
}

}  // namespace barnabas::broker
