// One partition's log: offsets, appends, reads and truncation over Kafka's files.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "records/batch.h"
#include "storage/log/log_config.h"
#include "storage/log/log_epochs.h"
#include "storage/log/log_flusher.h"
#include "storage/log/log_folder.h"
#include "storage/log/log_health.h"
#include "storage/log/log_inventory.h"
#include "storage/log/log_journal.h"
#include "storage/log/log_offsets.h"
#include "storage/log/log_producers.h"
#include "storage/log/log_tiering.h"
#include "storage/log/segment_list.h"

namespace barnabas::storage {

// Thread-safe; LogLocks has the mutexes, which the log shares with its parts.
// A read holds its segment and file, which stay readable if retention or a compaction removes them meanwhile.
// Owned by the LogManager (the metadata log by the controller) and by every holder of the shared_ptr.
class Log {
 public:
  // Touches no file. Use open_log(), which also loads the log.
  Log(LogEnvironment& environment, LogIdentity identity, std::shared_ptr<const LogConfig> config);
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  const TopicPartition& partition() const { return folder_.partition(); }
  Uuid topic_id() const { return folder_.topic_id(); }
  std::string directory() const EXCLUDES(log_state) { return folder_.directory(); }
  bool is_offline() const { return folder_.is_offline(); }
  std::optional<Damage> damage() const EXCLUDES(log_state) { return health_.damage(); }
  bool is_damaged() const { return health_.is_damaged(); }  // and not truncated yet
  LogEnvironment& environment() const { return folder_.environment(); }
  FileSystem& files() const { return environment().files; }
  const Clock& clock() const { return environment().clock; }
  RemoteTier* remote_tier() const { return environment().remote; }
  std::shared_ptr<const LogConfig> config() const EXCLUDES(log_state);
  void set_config(std::shared_ptr<const LogConfig> config);

  // --- the parts ---

  LogOffsets& offsets() { return offsets_; }
  LogFolder& folder() { return folder_; }
  const LogFolder& folder() const { return folder_; }
  SegmentList& segment_list() { return segment_list_; }
  const SegmentList& segment_list() const { return segment_list_; }
  LogEpochs& leader_epochs() { return leader_epochs_; }
  const LogEpochs& leader_epochs() const { return leader_epochs_; }
  LogProducers& producers() { return producers_; }
  const LogProducers& producers() const { return producers_; }
  LogHealth& health() { return health_; }
  LogInventory& inventory() { return inventory_; }
  const LogInventory& inventory() const { return inventory_; }
  LogFlusher& flusher() { return flusher_; }
  LogJournal& journal() { return journal_; }
  LogTiering& tiering() { return tiering_; }
  const LogTiering& tiering() const { return tiering_; }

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
  std::int64_t durable_end() const { return std::max(recovery_point(), journal_.committed_end()); }
  // Clamps `offset` to [log start, log end] and returns the new high watermark.
  std::int64_t set_high_watermark(std::int64_t offset);
  // Like set_high_watermark, but never lowers it.
  void raise_high_watermark(std::int64_t offset);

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

  // --- reading ---

  // Returns whole batches from the one that contains `offset` on: at most `max_bytes`, from one segment. With
  // `min_one_batch`, returns at least one batch, even if it is larger. Empty at the bound. kOffsetOutOfRange
  // outside [log start, log end]. Unless it may wait, it is also empty while a move renames the files.
  StorageResult<ReadResult> read(std::int64_t offset, std::int64_t max_bytes, bool min_one_batch,
                                 ReadBound bound, Waiting waiting = Waiting::kAllowed) const;
  // Asks another thread to check the records at `offset`.
  void suspect(std::int64_t offset) const;
  std::int64_t size_bytes() const { return segment_list_.size_bytes(); }
  std::vector<SegmentInfo> segments() const;
  CleaningView cleaning_view() const;

  // --- truncation ---

  // Raises the log start offset (DeleteRecords) and returns it. Never lowers it. kOffsetOutOfRange above the
  // high watermark. Durable after LogInventory::store.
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

  // --- steps of retention, repair, moves and tiering, which hold the mutexes across several of them ---

  const LogLocks& locks() const { return locks_; }
  const LogConfig& config_locked() const REQUIRES(log_state) { return *config_; }
  // Returns a segment that is not in the list and has no file yet.
  SegmentPtr new_segment(std::int64_t base_offset, std::string_view suffix = "") const EXCLUDES(log_state);
  StorageResult<void> add_segment(std::int64_t base_offset) REQUIRES(log_writer);
  // `is_prepared`: the caller has done the syncs, as LogFlusher does for a postponed roll.
  StorageResult<void> roll_to(std::int64_t base_offset, bool is_prepared = false) REQUIRES(log_writer);
  void advance_log_start(std::int64_t offset);
  void note_truncation(std::int64_t offset);
  StorageResult<void> truncate_locked(std::int64_t offset) REQUIRES(log_swap, log_writer);
  StorageResult<void> truncate_fully_locked(std::int64_t offset) REQUIRES(log_swap, log_writer);
  StorageResult<void> restart_at(std::int64_t offset) REQUIRES(log_swap, log_writer, log_flusher);
  // Call this after a change of the offsets or the producers.
  void update_stable_offset() REQUIRES(log_state);

 private:
  StorageResult<AppendInfo> append(std::span<const records::BatchView> batches,
                                   std::optional<std::int32_t> leader_epoch, const AppendOptions& options);
  StorageResult<AppendInfo> write(std::span<const records::BatchView> batches,
                                  std::optional<std::int32_t> leader_epoch, const AppendOptions& options);
  AppendInfo describe(std::span<const records::BatchView> batches, bool assign_offsets,
                      const AppendOptions& options) const;
  StorageResult<void> check_given_offsets(std::span<const records::BatchView> batches) const;
  std::optional<AppendInfo> find_duplicate(std::span<const records::BatchView> batches) const
      REQUIRES(log_state);
  // Sets `duplicate` instead if a client repeats a batch.
  StorageResult<void> check_producers(std::span<const records::BatchView> batches, bool assign_offsets,
                                      const AppendOptions& options, std::optional<AppendInfo>& duplicate)
      REQUIRES(log_writer);
  IoResult<bool> must_roll(const Segment& active, std::int64_t bytes, const AppendInfo& info,
                           const LogConfig& config) const;
  StorageResult<void> make_room(std::int64_t bytes, const AppendInfo& info, const LogConfig& config,
                                Waiting waiting) REQUIRES(log_writer);
  StorageResult<void> write_batches(std::span<const records::BatchView> batches,
                                    std::optional<std::int32_t> leader_epoch, const AppendOptions& options)
      REQUIRES(log_writer);
  StorageResult<void> publish_append(std::span<const records::BatchView> batches,
                                     std::optional<std::int32_t> leader_epoch, const AppendInfo& info)
      REQUIRES(log_writer);
  void keep_recent(std::span<const records::BatchView> batches, std::optional<std::int32_t> leader_epoch,
                   const AppendInfo& info, std::int64_t position) REQUIRES(log_state);
  void add_to_journal(std::span<const records::BatchView> batches, std::optional<std::int32_t> leader_epoch,
                      const AppendInfo& info, std::int64_t from) REQUIRES(log_state);
  IoResult<void> note_transactions(Segment& active) REQUIRES(log_writer);

  struct ReadPlan;
  StorageResult<ReadPlan> plan_read(std::int64_t offset, ReadBound bound) const;
  IoResult<void> read_segment(ReadPlan& plan, std::int64_t max_bytes, bool min_one_batch,
                              ReadResult& result) const;
  bool read_recent(const ReadPlan& plan, std::int64_t max_bytes, ReadResult& result) const;
  IoResult<void> add_aborted(const ReadPlan& plan, ReadResult& result) const;

  StorageResult<void> truncate_segments(std::int64_t offset) REQUIRES(log_swap, log_writer, log_flusher);

  LogLocks locks_;
  std::shared_ptr<const LogConfig> config_ GUARDED_BY(log_state);
  // A copy, so that an append needs no other lock for it.
  std::shared_ptr<const LogConfig> writer_config_ GUARDED_BY(log_writer);
  std::atomic<bool> has_new_config_{true};
  LogOffsets offsets_;
  LogFolder folder_;
  SegmentList segment_list_{locks_, folder_};
  LogEpochs leader_epochs_{locks_, folder_, offsets_};
  LogProducers producers_{locks_, folder_};
  LogHealth health_{locks_, folder_};
  LogInventory inventory_{*this};
  LogFlusher flusher_{*this};
  LogJournal journal_{*this};
  LogTiering tiering_{*this};
  // The buffer of one append. One for all logs of a thread stays in the processor's cache.
  static thread_local ProducerChanges changes_;
};

}  // namespace barnabas::storage
