#include "broker/tiering/replica_starts.h"

#include "broker/tiering/leader_questions.h"
#include "client/admin/offsets.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/log/log_tiering.h"
#include "storage/remote/restoration.h"

namespace barnabas::broker {
namespace {

const Logger replica_starts_logger("kafka.log.remote.RemoteLogManager");

// The segment of the leader's log that has the record before `first`.
storage::StoreResult<storage::RemoteSegment> segment_before(TieringParts& parts,
                                                            const client::AskedPartition& asked,
                                                            const client::Position& first) {
  const storage::RemotePartition name{asked.leader.topic_id, asked.partition};
  if (auto done = parts.segments.catch_up(name); !done) return unexpected(done.error());
  for (storage::RemoteSegment& segment : parts.segments.log_of(name)->all_with(first.offset - 1)) {
    const auto fits = leader_has(parts.sender, asked, segment);
    if (!fits) return storage::unavailable(fits.error().to_string());
    if (*fits) return std::move(segment);
  }
  return storage::unavailable(concat("__remote_log_metadata names no segment for offset ", first.offset - 1));
}

}  // namespace

storage::StoreResult<void> start_follower(TieringParts& parts, Partition& partition,
                                          const Partition::Following& following) {
  const storage::Log& log = partition.log();
  const client::AskedPartition asked{
      partition.name(), {following.leader, following.leader_epoch, partition.topic_id()}, {}};
  const bool skips_copied = log.size_bytes() == 0 &&
                            parts.shared.configs.layers()->flag("follower.fetch.last.tiered.offset.enable");
  const auto first = position_at(parts.sender, asked,
                                 skips_copied ? client::kEarliestPendingUpload : client::kEarliestLocal);
  const auto start = first ? position_at(parts.sender, asked, client::kEarliest) : first;
  if (!start) return storage::unavailable(start.error().to_string());
  if (first->offset <= std::max(start->offset, log.log_end_offset()))
    return storage::unavailable("The leader's offsets have changed");
  const auto segment = segment_before(parts, asked, *first);
  if (!segment) return unexpected(segment.error());
  const auto past = storage::PartitionObjects(parts.store, remote_name(log)).prefix(*segment, start->offset);
  if (!past) return unexpected(past.error());
  if (auto done = partition.follow_after(following.leader_epoch, *past); !done)
    return storage::unavailable(done.error().message);
  replica_starts_logger.info("Copying ", partition.name(), " from offset ", past->end,
                             " on; the object store has the records before it");
  return {};
}

storage::StoreResult<void> adopt_stored(TieringParts& parts, const storage::RemotePartition& name) {
  if (auto known = parts.identity.check(); !known) return known;
  const auto stored = storage::scan_partition(parts.store, *parts.segments.log_of(name));
  if (!stored) return unexpected(stored.error());
  for (const std::string& problem : stored->problems) replica_starts_logger.error(problem);
  return parts.segments.add_missing(name, *stored);
}

storage::StoreResult<void> start_leader(TieringParts& parts, Partition& partition,
                                        std::int32_t leader_epoch) {
  const storage::RemotePartition name = remote_name(partition.log());
  if (auto done = parts.segments.catch_up(name); !done) return done;
  const bool replaces_lost_replica = !partition.log().tiering().is_original();
  // The lost disk may have had the metadata, too.
  if (replaces_lost_replica)
    if (auto done = adopt_stored(parts, name); !done) return done;
  const auto remote = parts.segments.log_of(name);
  const std::int64_t end = partition.log().log_end_offset();
  storage::StoreResult<std::optional<storage::RemotePrefix>> past;
  if (const auto newest = remote->newest(); newest ? newest->end > end : replaces_lost_replica)
    past = storage::newest_prefix(parts.store, *remote);
  if (!past) return unexpected(past.error());
  if (*past) (*past)->start = std::max((*past)->start, end);
  const std::int64_t stored = std::max(end, *past ? (*past)->end : 0);
  const std::int64_t next = *past || replaces_lost_replica
                                ? parts.read_offsets.next_offset(partition.name(), stored, stored > end)
                                : end;
  if (!parts.is_running) return storage::unavailable("The broker stops");
  if (auto done = partition.lead_after(leader_epoch, *past, next); !done)
    return storage::unavailable(done.error().message);
  if (next > end)
    replica_starts_logger.warn(
        "The log of ", partition.name(),
        " was empty, and continues after the records in the object store. Any records from offset ", stored,
        " on were never uploaded, and are lost. It continues at offset ", next);
  return {};
}

}  // namespace barnabas::broker
