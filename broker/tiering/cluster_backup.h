// The rounds of the backup in a broker. storage/backup/README.md explains their order.
#pragma once

#include "broker/tiering/backup_keeping.h"
#include "broker/tiering/backup_shares.h"
#include "common/resources/repeated_task.h"

namespace barnabas::broker {

// The public methods are thread-safe.
class ClusterBackup {
 public:
  explicit ClusterBackup(TieringParts& parts) : parts_(parts) {}

  void start();
  // Waits a few seconds for a last round, because the disks may be discarded after a stop. Only the first
  // call does.
  void finish();
  void stop() { task_.stop(); }
  // Nullopt unless the backup is overdue.
  std::optional<StoreProblem> problem() const;
  void write(MetricsWriter& writer) const;

 private:
  using Done = storage::StoreResult<void>;

  void round();
  void enter(const Uuid& cluster);
  void back_up();
  storage::StoreResult<storage::KeeperNote> read_note();
  storage::KeeperNote work_as_keeper(const storage::KeeperNote& stored);
  void work_as_member(const storage::KeeperNote& note);
  void send_report();
  void take_stock(const storage::KeeperNote& note);
  void tell_of_other_backups();
  // Remembers a failure, and returns false for it.
  bool note_outcome(const Done& outcome);
  std::int64_t period_ms() const;
  std::int64_t overdue_ms() const;
  std::int64_t pause_ms() const;
  bool has_time() const;
  bool has_other_brokers() const { return parts_.shared.metadata.get()->brokers().size() > 1; }
  std::int64_t age_ms() const { return parts_.clock.monotonic_ms() - complete_ms_; }

  TieringParts& parts_;
  const std::int32_t own_id_ = parts_.shared.identity.node_id;
  std::atomic<std::int64_t> complete_ms_ = parts_.clock.monotonic_ms();
  std::atomic<bool> has_failed_ = false;  // in this round
  std::atomic<bool> is_finishing_ = false;
  Counter uploaded_bytes_;
  mutable Mutex mutex_;
  std::string cause_ GUARDED_BY(mutex_);
  // The rest belongs to the rounds.
  Uuid cluster_;
  std::optional<BackupShares> shares_;
  std::optional<BackupKeeping> keeping_;
  std::int64_t stock_wall_ms_ = 0;  // of the last take_stock()
  // For each Report::news that no point has wholly, the start of the last round that had it.
  std::map<std::int64_t, std::int64_t> looked_ms_;
  std::int64_t sent_report_ = -1;
  std::int64_t begun_ms_ = 0, deadline_ms_ = 0;  // of this round
  bool is_last_round_ = false, has_more_ = false;
  bool has_looked_around_ = false;
  std::int64_t quiet_until_ms_ = 0;
  int hasty_rounds_ = 0;  // that have failed, or have waited for an enrolment
  RepeatedTask task_{work::kRemoteRounds, [this] { round(); }};
};

}  // namespace barnabas::broker
