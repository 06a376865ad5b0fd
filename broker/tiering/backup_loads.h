// Fills the logs of leaders from a backup: in a restore, and after the loss of all their replicas.
#pragma once

#include "broker/tiering/tiering_parts.h"
#include "controller/managers/tiered_topics.h"

namespace barnabas::broker {

// Of a leader that awaits its remote part.
struct BackupLoad {
  // As the source's point: the cluster's own backup takes the place of lost replicas.
  static constexpr std::int64_t kNewest = INT64_MAX;

  std::shared_ptr<Partition> partition;
  std::int32_t leader_epoch = 0;
  controller::RestoredTopic::Source source;
};

// Lets the partitions lead. Returns the most failures in a row that one of them has had. Blocks.
int load_backups(TieringParts& parts, std::span<const BackupLoad> loads);

}  // namespace barnabas::broker
