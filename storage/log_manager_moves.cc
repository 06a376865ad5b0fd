// Moves logs between the directories of a LogManager.
#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "storage/log_loader.h"
#include "storage/log_manager.h"
#include "storage/log_move.h"

namespace barnabas::storage {
namespace {

const Logger moves_logger("storage.LogManager");

}  // namespace

std::optional<LogManager::DirectoryState> LogManager::directory_state(const std::string& path) const {
  const LogDirectory* directory = directory_by_path(path);
  if (directory == nullptr || !directory->holds_partitions) return std::nullopt;
  return DirectoryState{directory->is_online(), directory->is_cordoned()};
}

void LogManager::prefer_directory(const TopicPartition& partition, const std::string& path) {
  constexpr std::size_t kMostPreferences = 100'000;  // their partitions may never come
  const MutexLock creation(creation_);
  // No topic has a longer name.
  if (find(partition) || partition.topic.size() > 249) return;
  if (preferred_.size() >= kMostPreferences && !preferred_.contains(partition))
    preferred_.erase(preferred_.begin());
  preferred_[partition] = directory_by_path(path);
}

std::optional<LogManager::Move> LogManager::move_of(const TopicPartition& partition) const {
  const SharedLock lock(mutex_);
  const auto to = futures_.find(partition);
  const auto from = logs_.find(partition);
  if (to == futures_.end() || from == logs_.end()) return std::nullopt;
  return Move{from->second.log, to->second.log, from->second.directory->id(), to->second.directory->id()};
}

std::vector<TopicPartition> LogManager::moving() const {
  std::vector<TopicPartition> all;
  const SharedLock lock(mutex_);
  for (const auto& [partition, placed] : futures_) all.push_back(partition);
  return all;
}

StorageResult<bool> LogManager::begin_move(const TopicPartition& partition, const std::string& path) {
  const MutexLock creation(creation_);
  LogDirectory* target = directory_by_path(path);
  if (target == nullptr) return fail(StorageErrorCode::kNotFound, path);
  Placed current{};
  LogDirectory* under_way = nullptr;
  {
    const SharedLock lock(mutex_);
    const auto found = logs_.find(partition);
    if (found == logs_.end()) return fail(StorageErrorCode::kNotFound, partition.to_string());
    current = found->second;
    if (const auto copy = futures_.find(partition); copy != futures_.end())
      under_way = copy->second.directory;
  }
  if (under_way == target) return true;
  if (under_way != nullptr) drop_future(partition);
  if (current.directory == target) return false;
  // The partition could have another copy in a directory that is offline.
  for (const auto& other : directories_)
    if (!other->is_online() && other->holds_partitions)
      return fail(StorageErrorCode::kDirectoryOffline, concat(other->path(), " is offline"));
  forget_checkpoints(*target, partition);
  if (auto done = target->journal->forget(partition); !done) return std::unexpected(done.error());
  const std::string directory = join_path(path, free_name(partition.to_string(), "-future"));
  if (auto made = files_.make_directory(directory); !made) {
    if (!made.error().is_no_space()) set_offline(path, made.error().to_string());
    return std::unexpected(to_storage_error(made.error()));
  }
  auto copy = open_log(environment_, {partition, current.log->topic_id(), directory}, current.log->config(),
                       {.is_new = true, .clean = true});
  if (!copy) {
    (void)remove_tree(files_, directory);
    return std::unexpected(copy.error());
  }
  current.log->folder().set_moving(true);
  const ExclusiveLock lock(mutex_);
  futures_.emplace(partition, Placed{*copy, target});
  ++target->partition_count;
  return true;
}

StorageResult<void> LogManager::finish_move(const TopicPartition& partition) {
  const MutexLock creation(creation_);
  Placed from{}, to{};
  {
    const SharedLock lock(mutex_);
    const auto copy = futures_.find(partition);
    const auto log = logs_.find(partition);
    if (copy == futures_.end() || log == logs_.end())
      return fail(StorageErrorCode::kClosed, concat(partition, " is not moving"));
    from = log->second;
    to = copy->second;
  }
  const std::string retired = join_path(from.directory->path(), free_name(partition.to_string(), "-delete"));
  const std::string directory = join_path(to.directory->path(), partition.to_string());
  {
    // After a crash, the moved log must have its log start offset.
    const MutexLock checkpoints(checkpoints_);
    write_recovery_points(*to.directory);
  }
  if (auto done = continue_in(*from.log, *to.log, directory, retired, to.directory->journal.get()); !done)
    return done;
  from.log->folder().set_moving(false);
  deletions_.add_directory(retired, clock_.monotonic_ms() + from.log->config()->file_delete_delay_ms);
  {
    const ExclusiveLock lock(mutex_);
    logs_.at(partition).directory = to.directory;
    futures_.erase(partition);
    --from.directory->partition_count;
  }
  const MutexLock checkpoints(checkpoints_);
  const OffsetMap& cleaned = cleaner_offsets_[from.directory];
  if (const auto offset = cleaned.find(partition); offset != cleaned.end()) {
    OffsetMap& offsets = cleaner_offsets_[to.directory];
    offsets[partition] = offset->second;
    failed(*to.directory, to.directory->write_offsets(LogDirectory::kCleanerOffsets, offsets));
  }
  forget_cleaner_offset(*from.directory, partition);
  return {};
}

void LogManager::cancel_move(const TopicPartition& partition) {
  const MutexLock creation(creation_);
  drop_future(partition);
}

void LogManager::drop_future(const TopicPartition& partition) {
  Placed copy{};
  {
    const ExclusiveLock lock(mutex_);
    const auto found = futures_.find(partition);
    if (found == futures_.end()) return;
    copy = found->second;
    futures_.erase(found);
    --copy.directory->partition_count;
    if (const auto log = logs_.find(partition); log != logs_.end())
      log->second.log->folder().set_moving(false);
  }
  const std::string path = join_path(copy.directory->path(), free_name(partition.to_string(), "-delete"));
  const auto done = copy.log->rename_directory(path);
  copy.directory->has_unsynced_removals = true;
  copy.log->abandon();
  if (done) deletions_.add_directory(path, clock_.monotonic_ms());
}

// After the logs are loaded. A copy without its original takes over if the controller knows it: the last stop
// came while the two were exchanged, or the original's disk is gone.
void LogManager::take_up_moves(const LoadPlan& plan) {
  for (const TopicPartition& partition : moving()) {
    Placed copy{};
    {
      const SharedLock lock(mutex_);
      copy = futures_.at(partition);
      if (const auto log = logs_.find(partition); log != logs_.end()) {
        log->second.log->folder().set_moving(true);
        continue;
      }
      if (unloaded_.contains(partition)) continue;
    }
    if (!plan.directory_of || plan.directory_of(partition) != copy.directory->id()) continue;
    const auto done = copy.log->rename_directory(join_path(copy.directory->path(), partition.to_string()));
    if (!done) {
      moves_logger.error("Cannot complete the move of ", partition, ": ", done.error().to_string());
      continue;
    }
    moves_logger.info("Completed the move of ", partition, " to ", copy.directory->path());
    copy.directory->has_unsynced_removals = true;
    copy.log->journal().use(copy.directory->journal.get(), config_.uses_journal);
    const ExclusiveLock lock(mutex_);
    futures_.erase(partition);
    logs_.emplace(partition, copy);
  }
}

}  // namespace barnabas::storage
