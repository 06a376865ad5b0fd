#include "broker/partition/partition_log.h"

#include <algorithm>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/error_mapping.h"
#include "broker/partition/marker_writer.h"
#include "common/logging.h"
#include "records/batch_builder.h"
#include "records/record.h"
#include "storage/damage/log_check.h"
#include "storage/damage/salvage.h"
#include "storage/damage/salvage_reader.h"
#include "storage/log/segment.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

const Logger partition_log_logger("broker.coordination.PartitionLog");

constexpr std::string_view kNoteHeader = "barnabas.note";

void replay_control(const records::BatchView& batch, coordinators::CoordinatorLogReader& reader) {
  records::BatchRecords walk(batch);
  while (const auto* record = walk.next()) {
    if (const auto marker = records::parse_end_transaction(*record)) {
      reader.on_end_transaction(batch.producer_id(), marker->committed);
    }
  }
}

void replay_batch(const TopicPartition& name, const records::BatchView& batch,
                  coordinators::CoordinatorLogReader& reader) {
  if (batch.is_control()) return replay_control(batch, reader);
  const std::int64_t producer_id = batch.is_transactional() ? batch.producer_id() : records::kNoProducerId;
  records::BatchRecords walk(batch);
  while (const auto* record = walk.next()) {
    ByteView note;
    record->headers.for_each([&note](const records::HeaderView& header) {
      if (header.key == kNoteHeader) note = header.value.value_or(ByteView());
    });
    if (record->key) reader.on_record(walk.offset(), producer_id, *record->key, record->value, note);
  }
  if (walk.fault() != records::RecordFault::kNone) {
    reader.on_damage();
    partition_log_logger.error("Skipping the rest of the batch at offset ", batch.base_offset(), " of ", name,
                               ": ", records::record_fault_name(walk.fault()));
  }
}

// Tracks the open transactions of a log during replay. If a marker was lost through corruption, its
// transaction would stay open and requests for its offsets would wait forever.
class OpenTransactions {
 public:
  void see(const records::BatchView& batch) {
    if (batch.is_control()) {
      first_offsets_.erase(batch.producer_id());
    } else if (batch.is_transactional()) {
      first_offsets_.emplace(batch.producer_id(), batch.base_offset());
    }
  }
  // Ends the transactions that are complete according to the partition's transaction index.
  Result<void, ErrorCode> end_closed(const storage::Log& log,
                                     coordinators::CoordinatorLogReader& reader) const {
    if (first_offsets_.empty()) return {};
    std::vector<storage::AbortedEntry> aborted;
    for (const auto& segment : log.cleaning_view().segments) {
      const auto entries = segment->aborted();
      // Without the index, an aborted transaction would count as committed.
      if (!entries) return unexpected(error_code_of(storage::to_storage_error(entries.error()).code));
      aborted.insert(aborted.end(), entries->begin(), entries->end());
    }
    for (const auto& [producer_id, offset] : first_offsets_) {
      const auto producer = log.find_producer(producer_id);
      const std::int64_t open_from = producer ? producer->transaction_first_offset : -1;
      if (open_from >= 0 && open_from <= offset) continue;
      const bool was_aborted = std::any_of(aborted.begin(), aborted.end(), [&](const auto& entry) {
        return entry.producer_id == producer_id && entry.first_offset <= offset &&
               offset <= entry.last_offset;
      });
      reader.on_end_transaction(producer_id, !was_aborted);
    }
    return {};
  }

 private:
  std::unordered_map<std::int64_t, std::int64_t> first_offsets_;  // by producer
};

Result<std::int64_t, ErrorCode> append_to(Partition& partition, ByteView batch,
                                          storage::AppendOptions options, std::int32_t timeout_ms,
                                          coordinators::CoordinatorLog::Committed committed) {
  options.waiting = storage::Waiting::kAvoided;  // the caller holds a lock that I/O threads need
  const auto written = partition.append_own(batch, options);
  if (!written) {
    partition_log_logger.error("Appending to ", partition.name(), " failed: ", written.error().message);
    return unexpected(written.error().error);
  }
  // With one replica, an append is committed immediately or, with group commit, after the sync.
  partition.when_committed(written->last_offset + 1, std::move(committed), timeout_ms);
  partition.wake_fetches();
  return written->first_offset;
}

}  // namespace

PartitionManager::PartitionResult PartitionLog::led(std::int32_t partition, std::int32_t leader_epoch) const {
  auto found = partitions_.find(topic_, partition);
  if (found && (*found)->leader_epoch() != leader_epoch) return unexpected(ErrorCode::kNotLeaderOrFollower);
  return found;
}

Result<std::int64_t, ErrorCode> PartitionLog::append(std::int32_t partition, std::int32_t leader_epoch,
                                                     const coordinators::LogBatch& batch,
                                                     std::int32_t timeout_ms, Committed committed) {
  const auto found = led(partition, leader_epoch);
  if (!found) return unexpected(found.error());
  records::BatchOptions batch_options;
  batch_options.codec = codec_;
  batch_options.producer_id = batch.producer_id;
  batch_options.producer_epoch = batch.producer_epoch;
  batch_options.base_sequence = base_sequence_;
  batch_options.transactional = batch.producer_id != records::kNoProducerId;
  records::BatchBuilder builder(batch_options);
  const std::int64_t now_ms = clock_.wall_ms();
  for (const auto& record : batch.records) {
    const records::HeaderView note{kNoteHeader, ByteView(record.note)};
    builder.add(now_ms, ByteView(record.key),
                record.value ? std::optional<ByteView>(*record.value) : std::nullopt,
                {&note, record.note.empty() ? 0u : 1u});
  }
  const Buffer bytes = builder.build();
  if (static_cast<std::int64_t>(bytes.size()) > (*found)->rules()->max_message_bytes) {
    return unexpected(ErrorCode::kRecordListTooLarge);
  }
  storage::AppendOptions options;
  options.origin = storage::AppendOrigin::kCoordinator;
  options.guard = batch.guard;
  if (batch.needs_sync) committed = (*found)->after_sync(std::move(committed));
  return append_to(**found, bytes, options, timeout_ms, std::move(committed));
}

Result<std::int64_t, ErrorCode> PartitionLog::end_transaction(std::int32_t partition,
                                                              std::int32_t leader_epoch,
                                                              const transactions::Marker& marker,
                                                              std::int32_t timeout_ms, Committed committed) {
  const auto found = led(partition, leader_epoch);
  if (!found) return unexpected(found.error());
  storage::AppendOptions options;
  options.origin = storage::AppendOrigin::kCoordinator;
  options.transaction_version = marker.transaction_version;
  return append_to(**found, marker_batch(marker, clock_.wall_ms()), options, timeout_ms,
                   std::move(committed));
}

void PartitionLog::when_committed(std::int32_t partition, Committed committed) {
  const auto found = partitions_.find(topic_, partition);
  if (!found) return committed(found.error());
  (*found)->when_committed(
      (*found)->log().log_end_offset(), [committed = std::move(committed)](ErrorCode error) mutable {
        // The high watermark has passed the records, and replicas were lost afterwards.
        committed(error == ErrorCode::kNotEnoughReplicasAfterAppend ? ErrorCode::kNone : error);
      });
}

void PartitionLog::confirm_leadership(std::int32_t partition, Committed confirmed) {
  if (!check_) return confirmed(ErrorCode::kNone);
  const auto found = partitions_.find(topic_, partition);
  if (!found) return confirmed(found.error());
  check_->run(*found, std::move(confirmed));
}

Result<void, ErrorCode> PartitionLog::read(std::int32_t partition,
                                           coordinators::CoordinatorLogReader& reader) {
  const auto found = partitions_.find(topic_, partition);
  if (!found) return unexpected(found.error());
  storage::Log& log = (*found)->log();
  if (log.is_damaged()) return unexpected(ErrorCode::kCoordinatorLoadInProgress);
  storage::SalvageReader batches(log, static_cast<std::size_t>(load_buffer_bytes_));
  const std::int64_t end = log.high_watermark();
  OpenTransactions transactions;
  std::size_t damages = 0;
  bool has_lost = false;
  for (;;) {
    const auto batch = batches.next();
    if (!batch) return unexpected(error_code_of(batch.error().code));
    const bool has_skipped = std::exchange(damages, batches.damages()) != batches.damages();
    if (has_skipped && (*found)->leadership().replica_count > 1) {
      // Another replica may have what is missing here.
      if (storage::check_records(log, batches.first_damage(), INT64_MAX) && log.is_damaged())
        return unexpected(ErrorCode::kCoordinatorLoadInProgress);
    }
    if (has_skipped) log.suspect(batches.first_damage());
    if (has_skipped || (*batch != nullptr && storage::is_filler(**batch))) {
      has_lost = true;
      reader.on_damage();
    }
    if (*batch == nullptr || (*batch)->base_offset() >= end) break;
    transactions.see(**batch);
    replay_batch((*found)->name(), **batch, reader);
  }
  return has_lost ? transactions.end_closed(log, reader) : Result<void, ErrorCode>();
}

std::int64_t PartitionLog::max_batch_bytes(std::int32_t partition) const {
  const auto found = partitions_.find(topic_, partition);
  return found ? (*found)->rules()->max_message_bytes : TopicRules().max_message_bytes;
}

Result<void, ErrorCode> PartitionLog::prune(std::int32_t partition, std::int64_t offset) {
  const auto found = partitions_.find(topic_, partition);
  if (!found) return unexpected(found.error());
  if (!(*found)->is_leader()) return unexpected(ErrorCode::kNotLeaderOrFollower);
  const auto start = (*found)->log().delete_records_before(offset);
  if (!start) return unexpected(error_code_of(start.error().code));
  (*found)->wake_fetches();
  return {};
}

}  // namespace barnabas::broker
