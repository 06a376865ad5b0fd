// Completes a transaction after its Prepare record: sends markers to all partitions, with retries, then
// writes the Complete record. Independent of client requests.
#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "coordinators/transactions/transaction_shard.h"

namespace barnabas::transactions {
namespace {

const Logger completion_logger("kafka.coordinator.transaction.TransactionMarkerChannelManager");

constexpr std::int64_t kRetryMinMs = 20;
constexpr std::int64_t kRetryMaxMs = 1'000;
constexpr std::int32_t kAttemptsBetweenWarnings = 60;

// Whether the partition needs no further marker after this result.
bool is_settled(ErrorCode error) {
  switch (error) {
    case ErrorCode::kNone:
    case ErrorCode::kUnknownTopicOrPartition:  // deleted
    case ErrorCode::kUnsupportedForMessageFormat:
    // The partition has seen a later epoch, so this transaction already has its marker or wrote nothing
    // there.
    case ErrorCode::kInvalidProducerEpoch:
    case ErrorCode::kProducerFenced:
      return true;
    default:  // all other errors are retried
      return false;
  }
}

}  // namespace

void TransactionShard::begin_finish(const std::string& transactional_id, ErrorCode error, Instant now,
                                    Effects& effects) {
  Transaction* transaction = live(transactional_id);
  // If the log rejected the Prepare record, the state is unchanged.
  if (transaction == nullptr || !transaction->metadata.preparing()) return;
  if (error == ErrorCode::kNone) return finish(transactional_id, now, effects);
  // The Prepare record is in the log but unconfirmed; markers must wait until it is committed.
  transaction->committed = false;
  finish_later(transactional_id, *transaction, now);
}

void TransactionShard::finish(const std::string& transactional_id, Instant now, Effects& effects) {
  Transaction* transaction = live(transactional_id);
  if (transaction == nullptr || !transaction->metadata.preparing()) return;
  if (transaction->sending || pending(transactional_id)) return;
  if (!transaction->committed) return confirm(transactional_id, effects);
  if (transaction->unmarked.empty()) return complete(transactional_id, now, effects);
  transaction->sending = true;
  const TransactionMetadata& metadata = transaction->metadata;
  const Marker marker{metadata.producer_id, metadata.producer_epoch, coordinator_epoch_,
                      metadata.state == TransactionState::kPrepareCommit, metadata.client_version};
  effects.answers.emplace_back([&ports = ports_, shard = shard_, transactional_id, marker,
                                partitions = transaction->unmarked]() mutable {
    ports.send_marker(shard, transactional_id, marker, std::move(partitions));
  });
}

void TransactionShard::markers_written(const std::string& transactional_id, const Marker& marker,
                                       const PartitionResults& results, Instant now, Effects& effects) {
  Transaction* transaction = live(transactional_id);
  if (transaction == nullptr || !transaction->sending || !transaction->metadata.preparing() ||
      transaction->metadata.producer_id != marker.producer_id ||
      transaction->metadata.producer_epoch != marker.producer_epoch) {
    return;
  }
  transaction->sending = false;
  std::vector<TopicPartition> settled;
  for (const auto& [partition, error] : results) {
    if (error == ErrorCode::kTransactionCoordinatorFenced) transaction->fenced = true;
    if (is_settled(error)) {
      settled.push_back(partition);
      if (error == ErrorCode::kNone) continue;
    }
    if (error == ErrorCode::kTransactionCoordinatorFenced) {
      completion_logger.info("Sending ", transactional_id, "'s transaction marker for partition ",
                             partition.to_string(), " has permanently failed with error ",
                             protocol::error_name(error), " with the current coordinator epoch ",
                             marker.coordinator_epoch, "; cancel sending any more transaction markers.");
    } else if (transaction->attempts % kAttemptsBetweenWarnings == 0) {
      completion_logger.warn("Writing the marker of transactionalId ", transactional_id, " to ",
                             partition.to_string(), " failed: ", protocol::error_name(error),
                             is_settled(error) ? "." : "; retrying.");
    }
  }
  std::sort(settled.begin(), settled.end());
  std::erase_if(transaction->unmarked, [&](const TopicPartition& partition) {
    return std::binary_search(settled.begin(), settled.end(), partition);
  });
  if (transaction->unmarked.empty()) return complete(transactional_id, now, effects);
  // A coordinator with a later epoch has taken over and completes the transaction.
  if (transaction->fenced) return;
  finish_later(transactional_id, *transaction, now);
}

void TransactionShard::led(std::int32_t leader_epoch) {
  const bool later = leader_epoch > coordinator_epoch_;
  coordinator_epoch_ = leader_epoch;
  if (!later) return;
  for (auto& [id, transaction] : transactions_) {
    if (!std::exchange(transaction.fenced, false)) continue;
    deadlines_.set(transaction.deadline, 0, {.kind = DeadlineKind::kFinish, .transactional_id = id});
  }
}

void TransactionShard::complete(const std::string& transactional_id, Instant now, Effects& effects) {
  const Transaction& ended = *live(transactional_id);
  TransactionMetadata next = completed(ended.metadata, now.wall_ms);
  if (ended.doubtful) use_up_epochs(next);
  put(transactional_id, std::move(next), effects,
      [this, transactional_id](ErrorCode error, Instant at, Effects&) {
        Transaction* transaction = live(transactional_id);
        if (error == ErrorCode::kNone || transaction == nullptr || !transaction->metadata.preparing()) return;
        finish_later(transactional_id, *transaction, at);
      });
}

// Writes the Prepare record again, because the commit of the first one is unconfirmed.
void TransactionShard::confirm(const std::string& transactional_id, Effects& effects) {
  put(transactional_id, live(transactional_id)->metadata, effects,
      [this, transactional_id](ErrorCode error, Instant at, Effects& more) {
        begin_finish(transactional_id, error, at, more);
      });
}

void TransactionShard::finish_later(const std::string& transactional_id, Transaction& transaction,
                                    Instant now) {
  const std::int64_t delay_ms = std::min(kRetryMinMs << std::min(transaction.attempts, 6), kRetryMaxMs);
  ++transaction.attempts;
  deadlines_.set(transaction.deadline, now.mono_ms + delay_ms,
                 {.kind = DeadlineKind::kFinish, .transactional_id = transactional_id});
}

}  // namespace barnabas::transactions
