// One partition's log: offsets, appends, reads and truncation over Kafka's files.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "records/batch.h"
#include "storage/files/storage_error.h"
#include "storage/log/damage.h"
#include "storage/log/log_config.h"
#include "storage/log/log_environment.h"
#include "storage/log/log_offsets.h"
#include "storage/log/log_types.h"

namespace barnabas::storage {

struct LogParts;
class LogTiering;

// Thread-safe: each method takes the mutexes that it needs, and no caller outside storage/ sees them.
// A read holds its segment and file, which stay readable if retention or a compaction removes them meanwhile.
// Owned by the LogManager (the metadata log by the controller) and by every holder of the shared_ptr.
class Log {
 public:
  // Touches no file. Use open_log(), which also loads the log.
  Log(LogEnvironment& environment, LogIdentity identity, std::shared_ptr<const LogConfig> config);
  ~Log();
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  const TopicPartition& partition() const;
  Uuid topic_id() const;
  std::string directory() const EXCLUDES(log_state);
  LogEnvironment& environment() const;
  FileSystem& files() const { return environment().files; }
  const Clock& clock() const { return environment().clock; }
  RemoteTier* remote_tier() const { return environment().remote; }
  std::shared_ptr<const LogConfig> config() const EXCLUDES(log_state);
  void set_config(std::shared_ptr<const LogConfig> config);
  LogTiering& tiering();
  const LogTiering& tiering() const;
  // For retention, repairs, moves and recovery, which hold the mutexes across several steps.
  LogParts& parts() { return *parts_; }
  const LogParts& parts() const { return *parts_; }

  // --- health ---

  bool is_offline() const;
  bool lacks_space() const;  // at the last check of its directory
  bool is_moving() const;    // to another directory
  std::optional<Damage> damage() const EXCLUDES(log_state);
  bool is_damaged() const;  // and not truncated yet
  void note_damage(const Damage& found) EXCLUDES(log_state);

  // --- offsets ---

  std::int64_t log_start_offset() const { return offsets_.log_start(); }
  // The records from the log start up to this offset are only in the object store.
  std::int64_t local_start_offset() const { return offsets_.local_start(); }
  std::int64_t log_end_offset() const { return offsets_.log_end(); }
  std::int64_t high_watermark() const { return offsets_.high_watermark(); }
  // The first offset that read_committed consumers may not read; at most the high watermark.
  std::int64_t last_stable_offset() const { return offsets_.last_stable(); }
  // All records below this offset are on disk in the log's own files.
  std::int64_t recovery_point() const { return offsets_.recovery_point(); }
  // All records below this offset are on disk, in the log's files or in the journal.
  std::int64_t durable_end() const;
  // The log start offset that would hold after a crash.
  std::int64_t stored_log_start() const;
  bool is_start_stored() const;
  // Clamps `offset` to [log start, log end] and returns the new high watermark.
  std::int64_t set_high_watermark(std::int64_t offset);
  // Like set_high_watermark, but never lowers it.
  void raise_high_watermark(std::int64_t offset);

  // --- leader epochs and producers ---

  std::int32_t latest_epoch() const;  // -1 if none
  std::optional<std::int32_t> epoch_of(std::int64_t offset) const;
  EpochEndOffset end_of_epoch(std::int32_t epoch) const;
  std::vector<EpochEntry> epochs() const;
  std::vector<ActiveProducer> active_producers() const;
  std::optional<ProducerEntry> find_producer(std::int64_t producer_id) const;
  // Call this before the first write of a transaction, and pass the guard in AppendOptions.
  VerificationGuard begin_verification(const VerificationRequest& request);

  // --- writing ---

  // Appends validated batches, with offsets from the log end on and `leader_epoch`. The caller's bytes are
  // not changed. All batches of a call go into the same segment.
  StorageResult<AppendInfo> append_as_leader(std::span<const records::BatchView> batches,
                                             std::int32_t leader_epoch, const AppendOptions& options = {});
  // Appends batches with their own offsets and epochs. Offsets must ascend and start at or above the log end;
  // epochs must not decrease.
  StorageResult<AppendInfo> append_as_follower(std::span<const records::BatchView> batches,
                                               const AppendOptions& options = {
                                                   .origin = AppendOrigin::kReplication});
  // Records a leader epoch that starts at the log end, before it has records.
  StorageResult<void> assign_epoch(std::int32_t epoch);
  // Starts a new segment unless the active one is empty. Returns the active base offset.
  StorageResult<std::int64_t> roll();

  // --- durability; these may wait for the disk ---

  // Syncs the log's own files. flush_to returns at once if they have everything below `offset`.
  StorageResult<void> flush();
  StorageResult<void> flush_to(std::int64_t offset);
  // Makes all records durable, in the directory's journal if possible.
  StorageResult<void> commit();
  // Makes the log start offset and the list of segments durable.
  StorageResult<void> store_inventory() EXCLUDES(log_swap);
  // Makes partition.metadata and the names of new files durable.
  StorageResult<void> sync_metadata();

  // --- reading ---

  // Returns whole batches from the one that contains `offset` on: at most `max_bytes`, from one segment. With
  // `min_one_batch`, returns at least one batch, even if it is larger. Empty at the bound. kOffsetOutOfRange
  // outside [log start, log end]. Unless it may wait, it is also empty while a move renames the files.
  StorageResult<ReadResult> read(std::int64_t offset, std::int64_t max_bytes, bool min_one_batch,
                                 ReadBound bound, Waiting waiting = Waiting::kAllowed) const;
  // Asks another thread to check the records at `offset`.
  void suspect(std::int64_t offset) const;
  std::int64_t size_bytes() const;
  std::vector<SegmentInfo> segments() const;
  CleaningView cleaning_view() const;

  // --- truncation ---

  // Raises the log start offset (DeleteRecords) and returns it. Never lowers it. kOffsetOutOfRange above the
  // high watermark. Durable after store_inventory().
  StorageResult<std::int64_t> delete_records_before(std::int64_t offset);
  // Removes all records from `offset` on, and the whole batch that contains `offset`.
  StorageResult<void> truncate_to(std::int64_t offset);
  // Removes all records; the next record gets `offset`.
  StorageResult<void> truncate_fully_and_start_at(std::int64_t offset);

  // --- lifecycle ---

  // Writes everything that a clean stop needs: the producer snapshot at the log end, the final time index
  // entries, indexes and epochs. With `sync` all of it is durable on return. Otherwise the caller calls
  // sync_all once and then close_was_synced(). Only the accessors may be called afterwards.
  StorageResult<void> close(bool sync = true);
  void close_was_synced();
  // Renames the directory (to -delete, from -future); the log stays usable. The caller makes the new name
  // durable.
  StorageResult<void> rename_directory(const std::string& directory);
  // Closes all files without writing anything, because the directory is about to be removed.
  void abandon();

 private:
  StorageResult<AppendInfo> append(std::span<const records::BatchView> batches,
                                   std::optional<std::int32_t> leader_epoch, const AppendOptions& options);

  LogOffsets offsets_;  // here, so that reading one is no call
  const std::unique_ptr<LogParts> parts_;
};

}  // namespace barnabas::storage
