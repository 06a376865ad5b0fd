// Finds out what a restore can bring back. Failures are thrown as RestoreFailure.
#pragma once

#include "controller/managers/tiered_topics.h"
#include "node/restore/backup_choice.h"
#include "storage/remote/store_scan.h"

namespace barnabas::node {

struct PlannedLog {
  std::int64_t start = 0;
  std::int64_t end = 0;
  bool is_planned = false;  // Of a living topic, only the lost partitions are.
  storage::OpenTransactions open = {};
  std::vector<std::string> lines = {}, problems = {};
  std::vector<std::string> gaps = {};  // problems that are printed with the lines
  std::string refusal = {};            // why its topic cannot be restored
};

struct PlannedTopic {
  enum class Way : std::uint8_t {
    kTakeOver,  // It gets the id of the original, and its tiered objects.
    kCopy,      // It gets a new id, and only reads the store.
    kRefill,    // It lives, and its partitions without a leader get new replicas.
  };
  // kEnded: the topic has lost its `setting` before this run of the command.
  enum class Stage : std::uint8_t { kPlanned, kLoading, kEnded, kServed, kFailed };

  storage::StoredTopic stored;
  bool is_tiered = true;  // in the old cluster
  Way way = Way::kTakeOver;
  client::NewTopic wanted = {};
  controller::RestoredTopic setting = {};
  std::vector<PlannedLog> logs = {};
  Stage stage = Stage::kPlanned;
};

struct RestorePlan {
  ChosenBackup backup;
  broker::BackedUpCommits commits, share_offsets;
  std::vector<PlannedTopic> topics;
  std::set<std::string> absent;  // wanted topics that the backup lacks
  std::vector<std::string> problems;
  bool has_gaps = false;

  const BackupState& state() const { return backup.state; }
  const broker::BackupDefinitions& definitions() const { return backup.state.definitions; }
  bool is_whole() const { return problems.empty() && !has_gaps; }
  // Marks the topic as failed if `step` throws.
  void try_for(PlannedTopic& topic, FunctionRef<void()> step);
};

// Only reads the store. Prints which backup it takes, and what each partition gets.
RestorePlan plan_restore(storage::ObjectStore& store, const RestoreChoice& choice,
                         const std::vector<client::Topic>& present, const PrintLine& print);

}  // namespace barnabas::node
