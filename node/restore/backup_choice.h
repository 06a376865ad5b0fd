// Chooses the backup and the point of a restore. Failures are thrown as RestoreFailure.
#pragma once

#include "node/restore/backup_state.h"
#include "node/restore/restore.h"

namespace barnabas::node {

struct ChosenBackup {
  BackupState state;              // of no backup if only tiered topics are left
  bool is_own = false;            // The cluster that gets the topics has written it.
  bool lacks_last_packs = false;  // so the point is an earlier one
  storage::BackupListing listing = {};
  std::set<Uuid> known_topics = {};  // in any backup of the store
  // Wanted topics that the own backup has. Each needs a restore of its own, and then no backup is chosen.
  std::set<std::string> own_topics = {};
  std::vector<std::string> problems = {};
};

// `present` are the topics of the cluster. Prints what it passes over.
ChosenBackup choose_backup(storage::ObjectStore& store, const RestoreChoice& choice,
                           const std::vector<client::Topic>& present, const PrintLine& print);

// Clients that have outlived the cluster may know epochs that are not in the store.
inline constexpr std::int32_t kEpochMargin = 10'000;

inline bool lacks_leader(const client::Topic& topic) {
  return std::ranges::any_of(topic.partitions, [](const client::Partition& one) { return one.leader < 0; });
}

}  // namespace barnabas::node
