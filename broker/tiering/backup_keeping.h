// The work of the backup's keeper, which is the leader of __remote_log_metadata-0.
#pragma once

#include "broker/tiering/backup_collector.h"

namespace barnabas::broker {

// For one leader epoch. One thread at a time, which may block.
class BackupKeeping {
 public:
  using Done = storage::StoreResult<void>;

  BackupKeeping(TieringParts& parts, const Uuid& cluster, std::shared_ptr<Partition> partition,
                std::int64_t overdue_ms);

  bool is_current() const { return partition_->check_leader(epoch_) == protocol::ErrorCode::kNone; }
  // Takes the reports of the other brokers. `stored` is the note in the store.
  Done begin_round(const storage::KeeperNote& stored);
  void take_own(const storage::Report& report);
  // Writes the point, and the note if it differs from `stored`.
  Done save(const storage::KeeperNote& stored);
  // Deletes what has expired, if that is due.
  void collect();

  storage::Keeper& keeper() { return keeper_; }
  // Whether a running broker has not asked to be enrolled yet.
  bool awaits_brokers() const;

 private:
  Done confirm();
  void define();

  TieringParts& parts_;
  const Uuid cluster_;
  const std::string root_ = storage::backup_root(cluster_);
  const std::shared_ptr<Partition> partition_;
  const std::int32_t epoch_ = partition_->leader_epoch();
  storage::Keeper keeper_;
  std::shared_ptr<const storage::BackupScope> scope_;
  BackupCollector collector_{parts_, cluster_, keeper_};
};

}  // namespace barnabas::broker
