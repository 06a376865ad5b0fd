#include "broker/handlers/records/apis.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "broker/access.h"
#include "broker/error_mapping.h"
#include "coordinators/internal_topics.h"
#include "coordinators/runtime/gathering.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

constexpr std::int64_t kUpToHighWatermark = -1;
constexpr std::int64_t kNoLowWatermark = -1;

using PartitionResult = protocol::DeleteRecordsResponse::DeleteRecordsPartitionResult;

struct Deleted {
  std::shared_ptr<Partition> partition;
  std::int64_t offset = 0;  // all records below it are to be deleted
};

Result<Deleted, ErrorCode> check_deletion(const PartitionManager& partitions, const std::string& topic,
                                          std::int32_t index, std::int64_t offset) {
  if (is_internal_topic(topic)) return unexpected(ErrorCode::kInvalidTopicException);
  const auto partition = partitions.find(topic, index);
  if (!partition) return unexpected(partition.error());
  if (!(*partition)->is_leader()) return unexpected(ErrorCode::kNotLeaderOrFollower);
  // As in Kafka, records of a topic that is only compacted cannot be deleted, because compaction must keep
  // the last value of each key. A topic without any cleanup policy allows deletion.
  const storage::LogConfig& config = *(*partition)->rules()->log;
  if (config.cleanup_compact && !config.cleanup_delete) return unexpected(ErrorCode::kPolicyViolation);
  storage::Log& log = (*partition)->log();
  if (offset == kUpToHighWatermark) offset = log.high_watermark();
  if (offset < 0 || offset > log.high_watermark()) return unexpected(ErrorCode::kOffsetOutOfRange);
  return Deleted{*partition, offset};
}

// Waits for the disk, because the records must stay deleted after a crash.
ErrorCode delete_records(const Deleted& wanted) {
  if (!wanted.partition->is_leader()) return ErrorCode::kNotLeaderOrFollower;
  storage::Log& log = wanted.partition->log();
  if (const auto start = log.delete_records_before(wanted.offset); !start)
    return error_code_of(start.error().code);
  if (const auto stored = log.store_inventory(); !stored) return error_code_of(stored.error().code);
  // A full disk may not take the new start. Retention frees the segments anyway, and then a retry succeeds.
  return log.stored_log_start() < wanted.offset ? ErrorCode::kKafkaStorageError : ErrorCode::kNone;
}

}  // namespace

void handle_delete_records(const dispatch::RequestContext& context, const PartitionManager& partitions,
                           Scheduler& scheduler, protocol::DeleteRecordsRequest&& request,
                           dispatch::Reply<protocol::DeleteRecordsResponse> reply) {
  const Access access(context);
  protocol::DeleteRecordsResponse response;
  struct Waiting {
    Deleted deleted;
    std::size_t topic;
    std::size_t partition;
  };
  std::vector<Waiting> waiting;
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    const bool may_delete = access.allows_topic(Operation::kDelete, topic.name);
    for (const auto& wanted : topic.partitions) {
      PartitionResult& result = answered.partitions.emplace_back();
      result.partition_index = wanted.partition_index;
      result.low_watermark = kNoLowWatermark;
      auto deleted = may_delete
                         ? check_deletion(partitions, topic.name, wanted.partition_index, wanted.offset)
                         : Result<Deleted, ErrorCode>(unexpected(ErrorCode::kTopicAuthorizationFailed));
      if (deleted)
        waiting.push_back({std::move(*deleted), response.topics.size() - 1, answered.partitions.size() - 1});
      else
        result.error_code = protocol::wire(deleted.error());
    }
  }
  const auto gathering = std::make_shared<coordinators::Gathering<protocol::DeleteRecordsResponse>>(
      std::move(response), waiting.size(),
      [reply = std::move(reply)](protocol::DeleteRecordsResponse&& whole) mutable { reply.send(whole); });
  if (waiting.empty()) return;
  scheduler.run_blocking(work::kMaintenance, [gathering, waiting = std::move(waiting),
                                              timeout_ms = std::max(request.timeout_ms, 0)] {
    for (const Waiting& one : waiting) {
      const auto answer = [gathering, one](ErrorCode error) {
        gathering->part([&](protocol::DeleteRecordsResponse& whole) {
          PartitionResult& result = whole.topics[one.topic].partitions[one.partition];
          result.error_code = protocol::wire(error);
          result.low_watermark = one.deleted.partition->watermark().low_watermark();
        });
      };
      if (const ErrorCode error = delete_records(one.deleted); error != ErrorCode::kNone)
        answer(error);
      else
        one.deleted.partition->watermark().when_deleted(one.deleted.offset, timeout_ms, answer);
    }
  });
}

}  // namespace barnabas::broker
