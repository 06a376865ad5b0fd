// Writes transaction markers to the partitions of this broker.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "broker/partition/partition_manager.h"
#include "common/clock.h"
#include "coordinators/runtime/marker_sink.h"

namespace barnabas::broker {

// Builds the control batch of a marker (KIP-98).
Buffer marker_batch(const transactions::Marker& marker, std::int64_t now_ms);

// Thread-safe. Used by this broker's transaction coordinator and by WriteTxnMarkers requests of other
// brokers. The referenced objects must outlive it.
class MarkerWriter final : public transactions::MarkerSink {
 public:
  using Ended = std::move_only_function<void(protocol::ErrorCode)>;
  // Ends the transaction in a partition of __consumer_offsets. The group coordinator writes this marker
  // itself, so that offsets become visible in log order.
  using EndOffsets =
      std::function<void(std::int32_t partition, const transactions::Marker& marker, Ended ended)>;

  MarkerWriter(const PartitionManager& partitions, const Clock& clock, Scheduler& pool,
               EndOffsets end_offsets)
      : partitions_(partitions), clock_(clock), pool_(pool), end_offsets_(std::move(end_offsets)) {}

  // Errors: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER or KAFKA_STORAGE_ERROR if the partition is not
  // writable now; INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED if the partition has seen a newer
  // epoch of the producer or of its coordinator.
  void write(const transactions::Marker& marker, std::vector<TopicPartition> partitions, Done done) override;
  std::vector<transactions::OpenTransaction> open_transactions() const override;

 private:
  void write_one(const transactions::Marker& marker, const TopicPartition& name, Ended ended);
  void append(std::shared_ptr<Partition> partition, const transactions::Marker& marker,
              storage::Waiting waiting, Ended ended);

  const PartitionManager& partitions_;
  const Clock& clock_;
  Scheduler& pool_;
  const EndOffsets end_offsets_;
};

}  // namespace barnabas::broker
