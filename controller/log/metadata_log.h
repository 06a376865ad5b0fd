// __cluster_metadata-0: the log, the snapshots and quorum-state.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "controller/log/snapshot_file.h"
#include "controller/metadata_error.h"
#include "controller/quorum/election_state.h"
#include "controller/quorum/quorum_core.h"
#include "records/batch.h"
#include "storage/files/storage_error.h"
#include "storage/log/log_environment.h"

namespace barnabas::storage {
class Log;
}

namespace barnabas::controller {

struct MetadataLogConfig {
  std::string metadata_directory;  // holds __cluster_metadata-0
  std::int64_t segment_bytes = 1 << 30;
  std::int64_t segment_ms = 7LL * 24 * 3600 * 1000;
  std::int64_t retention_bytes = 100 << 20;            // -1 no limit
  std::int64_t retention_ms = 7LL * 24 * 3600 * 1000;  // -1 no limit
};

inline constexpr std::string_view kMetadataPartitionDirectory = "__cluster_metadata-0";

// Synced metadata that this node has lost.
struct MetadataLoss {
  std::int64_t offset = 0;  // the log is intact below it
  std::string cause;
};

// Whether a log from `log_start` to `log_end` replaces the snapshot that ends at `snapshot_end`. `older_end`
// is the end of an older snapshot, or 0.
bool log_replaces_snapshot(std::int64_t log_start, std::int64_t log_end, std::int64_t older_end,
                           std::int64_t snapshot_end);

// Used only on the controller's thread. A call that fails for a shortage has changed no record, and can be
// repeated. After any other failed write, the log's end is unknown and nothing more may be written. The
// environment must outlive the log.
class MetadataLog {
 public:
  // Creates missing files, recovers the log from its first byte and removes partly written snapshots.
  static MetadataResult<std::unique_ptr<MetadataLog>> open(storage::LogEnvironment& environment,
                                                           MetadataLogConfig config);
  ~MetadataLog();
  MetadataLog(const MetadataLog&) = delete;
  MetadataLog& operator=(const MetadataLog&) = delete;

  // Set if records are lost that no snapshot replaces. Then only the records below the loss may be read, and
  // nothing may be written before cut_at_loss(). Until then, damaged segments stay as they are.
  const std::optional<MetadataLoss>& loss() const { return loss_; }
  // Without `keeps_start`, all records and snapshots go. Their files stay as *.damaged.
  MetadataResult<void> cut_at_loss(bool keeps_start);

  // nullopt if quorum-state does not exist, or is damaged.
  MetadataResult<std::optional<ElectionState>> load_election_state() const;
  MetadataResult<void> store_election_state(const ElectionState& state, std::int16_t kraft_version,
                                            const VoterSet& voters);

  // Appends one batch at the log's end; durable after flush().
  MetadataResult<void> append(ByteView batch, std::int32_t epoch);
  MetadataResult<void> flush();
  bool has_space() const;

  // --- on followers ---
  // Appends the leader's batches, with their offsets and epochs. Those that the log has already are skipped.
  MetadataResult<void> copy(ByteView batches);
  MetadataResult<void> truncate(std::int64_t offset);  // durable after flush()
  // Stores the leader's snapshot, whose end becomes that of the log. The next flush() removes the old
  // records, and must succeed before any record is read or written.
  MetadataResult<void> restart(const SnapshotId& id, ByteView content);

  std::int64_t start_offset() const;
  LogEnd end() const;  // of an empty log, the epoch is that of the newest snapshot
  void set_high_watermark(std::int64_t offset);
  // Calls see(batch) for every batch from `offset` on that ends at or below `end`; stops at the first error
  // of `see`.
  using See = std::function<MetadataResult<void>(const records::BatchView&)>;
  MetadataResult<void> for_each_batch(std::int64_t offset, std::int64_t end, const See& see) const;

  // Batches from the one with `offset` on: about `bytes_max` bytes, but at least one batch.
  MetadataResult<Buffer> read(std::int64_t offset, std::int64_t bytes_max) const;
  // The end of `epoch`, or of the last one before it; epoch -1 if there is none.
  LogEnd end_of_epoch(std::int32_t epoch) const;

  // Includes the 0-0 snapshot of a new cluster; nullopt if there is no snapshot.
  std::optional<SnapshotId> newest_snapshot() const;
  std::optional<SnapshotId> oldest_snapshot() const;
  MetadataResult<SnapshotContent> load_snapshot(const SnapshotId& id) const;
  MetadataResult<Buffer> snapshot_bytes(const SnapshotId& id) const;
  MetadataResult<void> write_snapshot(const SnapshotId& id, ByteView content);
  // Deletes the oldest snapshot, and the log before the next one, for as long as retention_bytes or
  // retention_ms is exceeded. Always keeps the newest snapshot.
  MetadataResult<void> clean(std::int64_t now_ms);
  std::int64_t size_bytes() const;

  MetadataResult<void> close();

 private:
  MetadataLog(storage::LogEnvironment& environment, MetadataLogConfig config);
  MetadataResult<void> prepare_directory();
  storage::StorageResult<void> open_log(const std::string& directory, bool refuses_damage);
  MetadataResult<void> open_trial();
  MetadataResult<void> end_trial();
  bool is_behind(const SnapshotId& snapshot) const;
  MetadataResult<void> check_snapshots();
  MetadataResult<void> find_loss();
  std::int64_t time_of_records_before(std::int64_t offset) const;
  MetadataResult<void> remove_snapshot(const SnapshotId& id);
  MetadataResult<bool> is_expired(const SnapshotId& oldest, std::int64_t now_ms) const;
  std::string path_of(const SnapshotId& id) const;

  storage::LogEnvironment& environment_;
  const MetadataLogConfig config_;
  const std::string directory_;
  // Opening a damaged log rewrites its segments. So a copy in this directory is opened first, to find out
  // what is lost. Another version of Barnabas would not notice the gap in a rewritten log.
  const std::string trial_directory_;
  bool is_trial_ = false;  // log_ is that copy
  std::shared_ptr<storage::Log> log_;
  std::vector<SnapshotId> snapshots_;  // ascending
  std::optional<SnapshotId> restart_;  // between restart() and the end of the next flush()
  std::optional<MetadataLoss> loss_;
  mutable std::optional<std::pair<SnapshotId, SnapshotContent>> read_at_start_;  // until load_snapshot()
};

}  // namespace barnabas::controller
