// The rounds of the backup in a broker. README.md explains their order.
#pragma once

#include <deque>

#include "broker/tiering/backup_shares.h"
#include "common/resources/repeated_task.h"

namespace barnabas::broker {

// The public methods are thread-safe.
class ClusterBackup {
 public:
  explicit ClusterBackup(TieringParts& parts) : parts_(parts) {}

  void start();
  // Waits a few seconds for a last round, because the disks may be discarded after a stop.
  void finish();
  void stop() { task_.stop(); }
  // Nullopt unless the backup is overdue.
  std::optional<StoreProblem> problem() const;
  void write(MetricsWriter& writer) const;

 private:
  using Share = std::shared_ptr<BackupShare>;
  using Done = storage::StoreResult<void>;
  // What this broker had at the start of a round.
  struct Cut {
    std::int64_t taken_ms = 0;  // monotonic
    std::shared_ptr<const controller::MetadataImage> image = {};
    std::map<std::int32_t, std::int64_t> tickets = {};
    std::vector<std::pair<Share, std::int64_t>> ends = {};
    std::vector<std::pair<Share, std::shared_ptr<const Buffer>>> commits = {};
    bool is_whole = true;    // no partition's commits are missing
    bool is_stored = false;  // the store has all `ends`
  };

  void round();
  bool back_up(const Uuid& cluster);
  Done read_progress(const Uuid& cluster);
  Cut take_cut(const Uuid& cluster);
  bool upload(const Cut& cut, bool checks_all);
  void answer();
  std::optional<TopicPartition> awaited_by(const Cut& cut) const;
  void complete(const Cut& cut);
  BackupKind kind_of(const std::string& topic, std::int32_t partition) const;
  // Remembers a failure, and returns false for it.
  bool note(const Done& outcome);
  std::int64_t period_ms() const;
  std::int64_t age_ms() const { return parts_.clock.monotonic_ms() - complete_ms_; }

  TieringParts& parts_;
  const std::int32_t own_id_ = parts_.shared.identity.node_id;
  const std::int64_t interval_ms_ = parts_.setting("barnabas.backup.interval.ms");
  const std::string schemas_topic_ = parts_.shared.configs.layers()->text("barnabas.registry.topic");
  std::atomic<std::int64_t> complete_ms_ = parts_.clock.monotonic_ms();
  std::atomic<bool> has_failed_ = false;  // in this round
  Counter uploaded_bytes_;
  mutable Mutex mutex_;
  std::string cause_ GUARDED_BY(mutex_);
  // The rest belongs to the rounds.
  std::map<PartitionById, Share> shares_;
  std::deque<Cut> cuts_;                             // that are not complete, the oldest first
  std::map<std::int32_t, BackupProgress> progress_;  // by broker
  BackupProgress written_;
  std::int64_t bytes_at_ticket_ = -1;
  std::int64_t trusted_until_ms_ = 0;
  std::int64_t quiet_until_ms_ = 0;
  int failed_rounds_ = 0;
  RepeatedTask task_{work::kRemoteRounds, [this] { round(); }};
};

}  // namespace barnabas::broker
