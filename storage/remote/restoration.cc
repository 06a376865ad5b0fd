#include "storage/remote/restoration.h"

#include <algorithm>

#include "common/strings/text.h"
#include "records/batch_builder.h"
#include "storage/log/log_parts.h"

namespace barnabas::storage {

StoreResult<std::optional<RemotePrefix>> newest_prefix(ObjectStore& store, RemoteLog& remote,
                                                       std::int64_t backed_up_from) {
  const auto newest = remote.newest();
  const PartitionObjects objects(store, remote.partition());
  const auto state = objects.state();
  if (!state && state.error().kind != StoreError::Kind::kCorrupt) return std::unexpected(state.error());
  // New records would get the offsets of the missing ones.
  const LogState known = state.value_or(std::nullopt).value_or(LogState());
  if (const std::int64_t end = std::max(newest ? newest->end : 0, known.start);
      end < std::min(known.copied_end, backed_up_from))
    return corrupt(
        concat("The offsets ", end, " to ", known.copied_end - 1, " of ", remote.partition().name,
               " were uploaded, but their objects are missing. Put them back. To give them up, delete ",
               objects.in_folder(kStateName),
               ", but note the settings and the log start in it: a restore then lacks them."));
  if (!newest && !(state && *state)) return std::nullopt;
  if (!newest) return RemotePrefix{known.start, known.start, {}, ProducerState().to_snapshot()};
  auto prefix = objects.prefix(*newest, known.start);
  if (!prefix) return std::unexpected(prefix.error());
  const auto epochs = prefix->epochs.entries();
  remote.align(prefix->start, prefix->end, {epochs.begin(), epochs.end()});
  // With a known start, missing first segments are a gap. They may still be put back.
  if (const auto first = remote.at_or_after(prefix->start); first && !(state && *state))
    prefix->start = std::max(prefix->start, first->start);
  return std::move(*prefix);
}

StorageResult<void> lead_after(Log& log, const RemotePrefix& prefix, std::int32_t leader_epoch) {
  if (auto done = log.tiering().continue_after(prefix); !done) return done;
  return abort_open_transactions(log, leader_epoch);
}

StorageResult<void> abort_open_transactions(Log& log, std::int32_t leader_epoch) {
  for (const ActiveProducer& producer : log.active_producers()) {
    if (producer.transaction_start_offset < 0) continue;
    records::BatchOptions options;
    options.producer_id = producer.producer_id;
    options.producer_epoch = static_cast<std::int16_t>(producer.producer_epoch);
    // With the timestamp 0, all replicas forget the producer at their next check.
    const Buffer marker =
        records::end_transaction_batch(options, 0, {false, std::max(producer.coordinator_epoch, 0)});
    const records::BatchView batch(marker);
    if (auto done = log.append_as_leader({&batch, 1}, leader_epoch, {.origin = AppendOrigin::kCoordinator});
        !done)
      return std::unexpected(done.error());
  }
  log.parts().producers.expire();
  return log.flush();
}

StorageResult<void> skip_to(Log& log, std::int64_t end, std::int32_t leader_epoch) {
  records::BatchOptions options;
  options.base_offset = log.log_end_offset();
  if (options.base_offset >= end) return {};
  options.leader_epoch = leader_epoch;
  // With a time, it is no filler, which replicas would try to repair.
  options.timestamp_type = records::TimestampType::kLogAppendTime;
  options.log_append_time_ms = log.clock().wall_ms();
  const Buffer empty =
      records::BatchBuilder(options).build(static_cast<std::int32_t>(end - options.base_offset - 1));
  const records::BatchView batch(empty);
  if (auto done = log.append_as_follower({&batch, 1}); !done) return std::unexpected(done.error());
  return log.flush();
}

}  // namespace barnabas::storage
