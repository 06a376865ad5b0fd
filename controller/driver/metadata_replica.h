// A controller's copy of the metadata: the log, and all state that is replayed from it.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "controller/controller_config.h"
#include "controller/image/metadata_loader.h"
#include "controller/log/history_file.h"
#include "controller/log/metadata_log.h"
#include "controller/log/voter_history.h"

namespace barnabas::controller {

// Keeps the latest image, the committed image and the voters in step with the log. It does not know who leads
// or what is committed. Used on the controller's thread; the arguments must outlive it.
class MetadataReplica {
 public:
  MetadataReplica(storage::LogEnvironment& environment, const Clock& clock, const ControllerConfig& config)
      : environment_(environment), clock_(clock), config_(config) {}

  MetadataResult<void> open();
  // Replays the newest snapshot and the log up to `end`, in place of an earlier load.
  MetadataResult<void> load(std::int64_t end);
  void open_history() { history_.emplace(environment_.files, config_.metadata_directory, true); }
  // Ends the start. Unless the whole log is committed, the images return to the snapshot.
  void finish_load(bool is_committed);
  void close();

  // --- on the leader; `next` and `facts` are the content of the batch ---
  MetadataResult<void> append(ByteView batch, MetadataLoader::Next next);
  MetadataResult<void> append(ByteView batch, const QuorumFacts& facts);
  // Changes no image, because the records of earlier epochs may not be replayed yet.
  MetadataResult<void> append_leader_change(ByteView batch, const QuorumFacts& facts);
  // Forgets decisions that are not committed. Their records stay in the log until the next leader replaces
  // them.
  void drop_uncommitted(std::int64_t high_watermark);

  // --- on followers ---
  // Voters in these records count at once. The other records wait for apply_until().
  MetadataResult<void> copy(ByteView records);
  MetadataResult<void> truncate(std::int64_t offset);
  // Replaces everything by a snapshot of the leader. A flush of the log must follow.
  MetadataResult<void> restart(const OffsetAndEpoch& id, ByteView snapshot, std::int32_t leader_id);
  MetadataResult<void> apply_until(std::int64_t offset);

  // Advances the committed image. `commit_time` may be null.
  void show_committed(std::int64_t high_watermark, Summary* commit_time);
  void set_leader(std::int32_t leader_id);
  void show_no_leader() { committed_.set_controller_id(-1); }
  ImageChanges take_changes() { return committed_.take_changes(); }
  // The state after the whole log, as it was at the start; null from the second call on.
  std::shared_ptr<const MetadataImage> take_stored_image() { return std::exchange(stored_image_, nullptr); }

  bool is_snapshot_due() const;
  std::optional<std::int64_t> next_snapshot_ms() const;  // monotonic
  // The whole log must be committed.
  MetadataResult<void> write_snapshot(const VoterSet& voters);

  // After the start, records are added and removed only through the functions above.
  MetadataLog& log() { return *log_; }
  LogEnd end() const { return log_->end(); }
  HistoryFile& history() { return *history_; }
  const MetadataLoader& loader() const { return loader_; }
  const std::shared_ptr<const MetadataImage>& latest() const { return loader_.latest(); }
  const MetadataLoader& committed() const { return committed_; }
  std::int64_t committed_end() const { return committed_end_; }
  bool has_pending() const { return !pending_.empty() || loader_.in_transaction(); }
  std::int64_t last_append_ms() const { return last_append_ms_; }
  const VoterHistory& named_voters() const { return named_voters_; }
  const std::optional<std::vector<std::int32_t>>& last_leader_change() const { return last_leader_change_; }
  ReplicaKey own_key() const;
  Voter own_voter() const;

 private:
  // The state after an appended batch.
  struct PendingState {
    std::int64_t end_offset;
    MetadataLoader state;  // with the changes of this batch
    HistoryMark mark;
    std::int64_t since_ns;  // monotonic
  };

  std::shared_ptr<const MetadataImage> empty_image() const;
  MetadataResult<void> load_snapshot(const SnapshotId& id);
  MetadataResult<void> replay_batch(const records::BatchView& batch);
  void learn(const QuorumFacts& facts, std::int64_t offset);
  MetadataResult<void> write(ByteView batch);
  void remember_append(ByteView batch);
  // The loader's state counts as soon as the log up to `end_offset` is committed.
  void remember(std::int64_t end_offset);

  storage::LogEnvironment& environment_;
  const Clock& clock_;
  const ControllerConfig& config_;
  std::unique_ptr<MetadataLog> log_;
  std::optional<HistoryFile> history_;    // with other controllers
  MetadataLoader loader_{empty_image()};  // on the leader, with all appended records
  MetadataLoader committed_{loader_};     // with all committed records
  std::deque<PendingState> pending_;      // between the two
  std::int64_t applied_end_ = 0;          // the offset after the last batch in loader_
  std::int64_t committed_end_ = 0;        // the offset after the last batch in committed_
  HistoryMark last_batch_;                // in loader_
  std::shared_ptr<const MetadataImage> stored_image_;
  VoterHistory named_voters_;
  std::optional<std::vector<std::int32_t>> last_leader_change_;  // its voters
  std::int64_t bytes_since_snapshot_ = 0;
  std::int64_t last_snapshot_ms_ = 0;  // monotonic
  std::int64_t last_append_ms_ = 0;    // monotonic
};

}  // namespace barnabas::controller
