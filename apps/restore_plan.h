// Finds out what a restore can bring back. Failures are thrown as tools::Failure.
#pragma once

#include <type_traits>

#include "broker/tiering/backup_documents.h"
#include "client/admin/topics.h"
#include "controller/managers/tiered_topics.h"
#include "storage/remote/store_scan.h"
#include "tools/framework/failure.h"

namespace barnabas::apps {

inline tools::Failure restore_failure(std::string message) {
  return {"java.lang.IllegalStateException", std::move(message)};
}

template <class T>
T restored_value(storage::StoreResult<T> outcome) {
  if (!outcome) throw restore_failure(std::move(outcome.error().message));
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

// A folder of a backup, with an object for each cluster that has got all of it.
inline constexpr std::string_view kRestoredInto = "restored";

struct RestoreChoice {
  std::set<std::string> topics;  // empty for all
  std::optional<std::string> cluster;
  bool is_drill = false;
  std::vector<client::Topic> present = {};  // in the new cluster
};

struct PlannedLog {
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::map<std::int64_t, std::int64_t> open = {};  // as in storage::BackupPiece
  std::vector<std::string> lines = {}, problems = {};
  std::vector<std::string> gaps = {};  // problems that go to the standard output
  std::string refusal = {};            // why its topic cannot be restored
};

struct PlannedTopic {
  // kEnded: the topic has lost its `setting` before this run of the command.
  enum class Stage : std::uint8_t { kPlanned, kLoading, kEnded, kServed, kFailed };

  storage::StoredTopic stored;
  bool is_tiered = true;  // in the old cluster
  client::NewTopic wanted = {};
  controller::RestoredTopic setting = {};
  std::vector<PlannedLog> logs = {};
  Stage stage = Stage::kPlanned;
};

struct RestorePlan {
  Uuid cluster;  // zero if only tiered topics are restored, without a backup
  broker::BackupDefinitions definitions;
  broker::BackedUpCommits commits;
  std::map<std::int32_t, std::int64_t> confirmed;  // see broker::BackupProgress
  std::vector<PlannedTopic> topics;
  std::vector<std::string> problems;
  bool has_gaps = false;

  bool is_whole() const { return problems.empty() && !has_gaps; }
};

// Only reads the store. Prints which backup it takes.
RestorePlan plan_restore(storage::ObjectStore& store, const RestoreChoice& choice);

}  // namespace barnabas::apps
