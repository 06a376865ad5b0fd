// Full directories of a LogManager, and their reserves.
#include <set>

#include "common/logging.h"
#include "storage/log_manager.h"
#include "storage/log_retention.h"

namespace barnabas::storage {
namespace {

const Logger space_logger("storage.LogManager");

}  // namespace

void LogManager::set_full(LogDirectory& directory) {
  if (directory.is_full.exchange(true)) return;
  space_logger.error("Log directory ", directory.path(), " is full; free some space");
  if (on_full_) on_full_();
}

std::vector<Uuid> LogManager::check_space() {
  std::vector<Uuid> full;
  std::set<const Log*> cramped;
  for (const auto& directory : directories_) {
    if (!directory->is_full || !directory->is_online()) continue;
    const bool is_full = !has_space(files_, join_path(directory->path(), "barnabas.space"));
    directory->is_full = is_full;
    for (const auto& log : logs_in(*directory))
      if (is_full) cramped.insert(log.get());
    if (is_full)
      full.push_back(directory->id());
    else
      space_logger.info("Log directory ", directory->path(), " has free space again");
  }
  // A log may have moved since the last call.
  for (const auto& log : logs()) log->folder().set_lacks_space(cramped.contains(log.get()));
  return full;
}

void LogManager::keep_reserves() {
  for (const auto& directory : directories_) {
    if (!directory->is_online()) continue;
    const auto logs = logs_in(*directory);
    std::int64_t bytes = 0;
    for (const auto& log : logs) bytes += log->size_bytes();
    // A start adds records about all partitions to the metadata log.
    const std::size_t count = directory->path() == config_.metadata_directory ? size() : logs.size();
    if (files_.refill(directory->path(), count, bytes) || !directory->holds_partitions) continue;
    set_full(*directory);
    for (const auto& log : logs)
      (void)storage::enforce_retention(*log);  // the regular check reports failures
    deletions_.hasten(directory->path());
    delete_pending_files();
  }
}

}  // namespace barnabas::storage
