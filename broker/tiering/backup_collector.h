// Deletes what has left the history of the backup. storage/backup/collector.h decides what that is.
#pragma once

#include "broker/tiering/tiering_parts.h"
#include "storage/backup/keeper.h"

namespace barnabas::broker {

// For the thread of the keeper, which outlives this object. The methods block.
class BackupCollector {
 public:
  using Done = storage::StoreResult<void>;

  BackupCollector(TieringParts& parts, const Uuid& cluster, storage::Keeper& keeper)
      : parts_(parts), cluster_(cluster), keeper_(keeper) {}

  // Logs what the present setting will delete, and gives the operator time to change it.
  void warn_of_shorter_history();
  // Nullopt if no collection is due. `confirm` fails if the cluster has a later keeper.
  std::optional<Done> collect(FunctionRef<Done()> confirm);

 private:
  void ask_for_starts();
  Done sweep_abandoned_lines(const storage::BackupListing& listing, std::int64_t from_ms);
  std::int64_t oldest_in_use(const storage::BackupListing& listing, std::int64_t now_ms) const;
  storage::StoreResult<bool> delete_expired(FunctionRef<Done()> confirm);

  TieringParts& parts_;
  const Uuid cluster_;
  const std::string root_ = storage::backup_root(cluster_);
  storage::Keeper& keeper_;
  std::int64_t collect_at_ms_ = parts_.clock.monotonic_ms() + parts_.grace_ms();
};

}  // namespace barnabas::broker
