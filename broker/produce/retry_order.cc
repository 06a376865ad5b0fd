#include "broker/produce/retry_order.h"

#include <optional>
#include <ranges>

#include "records/batch.h"
#include "storage/log/log_timestamps.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

// The place of a write among those of an idempotent producer.
struct Sequenced {
  ExpectedRetries::Stream stream;
  std::int32_t sequence = 0;
};

// Nullopt for other producers. A transaction needs no such care: it aborts if one of its batches fails.
std::optional<Sequenced> sequenced(const PlannedWrite& write) {
  if (records::peek_batch(write.payload).outcome != records::SplitOutcome::kBatch) return std::nullopt;
  const records::BatchView batch(write.payload);
  if (batch.producer_id() < 0 || batch.is_transactional()) return std::nullopt;
  const std::size_t topic =
      std::hash<std::string>()(write.topic->name) ^ std::hash<Uuid>()(write.topic->topic_id);
  return Sequenced{{batch.producer_id(), batch.producer_epoch(), topic, write.result->index},
                   batch.base_sequence()};
}

// Whether the partition may accept the same batch a moment later.
bool is_temporary(ErrorCode error) {
  return error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kUnknownTopicOrPartition ||
         error == ErrorCode::kUnknownTopicId || error == ErrorCode::kNotEnoughReplicas ||
         error == ErrorCode::kKafkaStorageError;
}

// Whether the plan has another batch of the producer. The search is bounded, because a miss
// only costs a retry.
bool is_planned(std::span<const PlannedWrite> planned, const Partition& partition, const Sequenced& batch) {
  constexpr std::size_t kSearched = 256;
  for (const PlannedWrite& write : planned | std::views::reverse | std::views::take(kSearched)) {
    if (write.partition.get() != &partition) continue;
    const auto before = sequenced(write);
    return before && before->stream == batch.stream;
  }
  return false;
}

}  // namespace

bool overtakes_retry(const ProduceService& service, const Partition& partition, const PlannedWrite& write,
                     std::span<const PlannedWrite> planned) {
  const bool is_new_leader = partition.watermark().is_new_leader();
  if (!is_new_leader && service.retries->empty()) return false;
  const auto batch = sequenced(write);
  if (!batch) return false;
  const bool is_admitted = service.retries->admits(batch->stream, batch->sequence, service.clock);
  if (is_admitted && (!is_new_leader || batch->sequence == 0)) return false;
  const storage::Log& log = partition.log();
  const std::int64_t producer = batch->stream.producer_id;
  if (log.find_producer(producer) || is_planned(planned, partition, *batch)) return false;
  return !is_admitted || (producer >= service.first_producer_id && !storage::may_have_expired(log, producer));
}

bool follows_refused_batch(const ProduceService& service, const PlannedWrite& write) {
  const auto batch = sequenced(write);
  return batch && !service.retries->admits(batch->stream, batch->sequence, service.clock);
}

bool overtakes_refused_batch(const ProduceService& service, const PlannedWrite& write) {
  return !service.retries->empty() && follows_refused_batch(service, write) &&
         !write.partition->log().find_producer(records::BatchView(write.payload).producer_id());
}

void expect_retry(const ProduceService& service, const PlannedWrite& write, ErrorCode error) {
  if (const auto batch = is_temporary(error) ? sequenced(write) : std::nullopt)
    service.retries->expect(batch->stream, batch->sequence, service.clock);
}

AppendRefusal earlier_batch_first() {
  return refusal_with(ErrorCode::kNotLeaderOrFollower,
                      "An earlier batch of this producer must be sent again first");
}

}  // namespace barnabas::broker
