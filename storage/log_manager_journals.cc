// Checkpoints of the journals in a LogManager's directories.
#include <memory>

#include "common/logging.h"
#include "common/text.h"
#include "storage/log_manager.h"

namespace barnabas::storage {
namespace {

const Logger journals_logger("storage.LogManager");

}  // namespace

StorageResult<void> LogManager::flush_for_journal(const LogDirectory& directory,
                                                  const TopicPartition& partition) const {
  if (!loaded_) return fail(StorageErrorCode::kNotFound, "the logs are not loaded yet");
  std::shared_ptr<Log> log;
  {
    const SharedLock lock(mutex_);
    if (const auto found = unloaded_.find(partition);
        found != unloaded_.end() && found->second.directory == &directory)
      return fail(StorageErrorCode::kNotFound, concat(partition, " is not loaded"));
    if (const auto found = logs_.find(partition); found != logs_.end()) log = found->second.log;
  }
  // A log that was deleted or moved needs its entries no longer.
  if (!log || !log->directory().starts_with(join_path(directory.path(), ""))) return {};
  const auto flushed = log->flusher().flush_to(log->log_end_offset());
  return flushed || flushed.error().code == StorageErrorCode::kClosed ? StorageResult<void>() : flushed;
}

void LogManager::checkpoint_journals(bool only_large) {
  for (const auto& directory : directories_) {
    if (!directory->is_online() || (only_large && !directory->journal->is_checkpoint_due())) continue;
    if (auto done = directory->journal->checkpoint(); !done && !only_large)
      journals_logger.error("Cannot shorten the journal in ", directory->path(), ": ",
                            done.error().to_string());
  }
}

}  // namespace barnabas::storage
