#include "storage/log_manager.h"

#include <algorithm>
#include <cerrno>
#include <set>

#include "common/hex.h"
#include "common/logging.h"
#include "common/text.h"
#include "storage/log_loader.h"
#include "storage/log_retention.h"

namespace barnabas::storage {
namespace {

const Logger manager_logger("storage.LogManager");
constexpr std::size_t kNameBytesMax = 255;
// From this many logs on, one sync of the file system replaces the syncs of single files.
constexpr std::size_t kSyncAllFrom = 8;

std::vector<std::string> with_metadata_directory(const LogManagerConfig& config) {
  std::vector<std::string> paths = config.directories;
  if (!config.metadata_directory.empty() && std::ranges::count(paths, config.metadata_directory) == 0)
    paths.push_back(config.metadata_directory);
  return paths;
}

}  // namespace

LogManager::LogManager(FileSystem& files, const Clock& clock, Random& random, LogManagerConfig config)
    : files_(files, with_metadata_directory(config), config.reserve),
      clock_(clock),
      random_(random),
      config_(std::move(config)),
      descriptors_(files_, config_.open_files_max),
      environment_{files_,
                   descriptors_,
                   deletions_,
                   clock_,
                   config_.producer_expiration_ms,
                   [this](const std::string& directory, const IoError& error) {
                     set_offline(directory, error.to_string());
                   }} {
  environment_.on_full = [this](const std::string& path) {
    if (LogDirectory* directory = directory_by_path(path)) set_full(*directory);
  };
  environment_.on_suspicion = [this](const TopicPartition& partition, std::int64_t offset) {
    checker_.suspect(partition, offset);
  };
  if (config_.recent_batches_bytes > 0)
    environment_.recent = std::make_unique<RecentBatches>(config_.recent_batches_bytes);
  if (config_.metadata_directory.empty() && !config_.directories.empty())
    config_.metadata_directory = config_.directories.front();
}

LogManager::~LogManager() = default;

StorageResult<void> LogManager::open_directories(const std::string& cluster_id, std::int32_t node_id) {
  for (const std::string& path : with_metadata_directory(config_)) {
    if (directory_by_path(path) != nullptr)
      return fail(StorageErrorCode::kAlreadyExists, concat("duplicate log directory: ", path));
    directories_.push_back(std::make_unique<LogDirectory>(files_, path));
    LogDirectory& directory = *directories_.back();
    directory.journal =
        std::make_unique<Journal>(environment_, path, [this, &directory](const TopicPartition& partition) {
          return flush_for_journal(directory, partition);
        });
    directory.holds_partitions =
        std::find(config_.directories.begin(), config_.directories.end(), path) != config_.directories.end();
    if (auto done = directory.open(); !done) {
      if (done.error().code == StorageErrorCode::kLocked) return done;
      set_offline(path, done.error().to_string());
    }
  }
  return settle_identities(cluster_id, node_id);
}

StorageResult<void> LogManager::settle_identities(const std::string& cluster_id, std::int32_t node_id) {
  std::vector<std::optional<LogDirectory::Identity>> identities(directories_.size());
  std::set<Uuid> ids;
  cluster_id_ = cluster_id;
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    LogDirectory& directory = *directories_[i];
    if (!directory.is_online()) continue;
    auto identity = directory.read_identity();
    if (!identity && identity.error().code == StorageErrorCode::kIo) {
      set_offline(directory.path(), identity.error().to_string());
      continue;
    }
    if (!identity) return std::unexpected(identity.error());
    identities[i] = *identity;
    if (!*identity) continue;
    if (cluster_id_.empty()) cluster_id_ = (*identity)->cluster_id;
    const auto mismatch = [&](std::string_view what, const auto& found, const auto& wanted) {
      return fail(StorageErrorCode::kInvalidFile,
                  concat(directory.path(), " belongs to ", what, ' ', found, ", not to ", wanted,
                         ", according to its meta.properties"));
    };
    if ((*identity)->cluster_id != cluster_id_)
      return mismatch("cluster", (*identity)->cluster_id, cluster_id_);
    if ((*identity)->node_id != node_id) return mismatch("node", (*identity)->node_id, node_id);
    if ((*identity)->directory_id && !ids.insert(*(*identity)->directory_id).second)
      return fail(StorageErrorCode::kInvalidFile, concat("two log directories have the id ", directory.id()));
  }
  if (cluster_id_.empty())
    return fail(StorageErrorCode::kNotFound,
                "no meta.properties in the log directories and no cluster id given");
  bool any_online = false;
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    LogDirectory& directory = *directories_[i];
    if (!directory.is_online()) continue;
    files_.prepare_start(directory.path());
    if (auto done = directory.complete_identity(identities[i], cluster_id_, node_id, random_); !done)
      set_offline(directory.path(), done.error().to_string());
    any_online |= directory.is_online();
  }
  if (!any_online) return fail(StorageErrorCode::kIo, "no log directory can be used");
  return {};
}

LogDirectory* LogManager::directory_by_path(const std::string& path) const {
  for (const auto& directory : directories_)
    if (directory->path() == path) return directory.get();
  return nullptr;
}

Uuid LogManager::metadata_directory_id() const {
  const LogDirectory* directory = directory_by_path(config_.metadata_directory);
  return directory == nullptr ? Uuid::zero() : directory->id();
}

void LogManager::set_on_offline(std::function<void(const Uuid&, const std::string&)> listener) {
  on_offline_ = std::move(listener);
}

void LogManager::set_offline(const std::string& path, const std::string& reason) {
  LogDirectory* directory = directory_by_path(path);
  if (directory == nullptr || !directory->set_offline()) return;
  manager_logger.error("Log directory ", path, " goes offline: ", reason);
  {
    const SharedLock lock(mutex_);
    for (const auto* logs : {&logs_, &futures_})
      for (const auto& [partition, placed] : *logs)
        if (placed.directory == directory) placed.log->folder().set_offline();
  }
  if (on_offline_) on_offline_(directory->id(), path);
}

std::shared_ptr<Log> LogManager::find(const TopicPartition& partition) const {
  const SharedLock lock(mutex_);
  const auto found = logs_.find(partition);
  return found == logs_.end() ? nullptr : found->second.log;
}

std::size_t LogManager::size() const {
  const SharedLock lock(mutex_);
  return logs_.size();
}

std::vector<std::shared_ptr<Log>> LogManager::logs() const {
  std::vector<std::shared_ptr<Log>> all;
  const SharedLock lock(mutex_);
  all.reserve(logs_.size());
  for (const auto& [partition, placed] : logs_) all.push_back(placed.log);
  return all;
}

std::vector<std::shared_ptr<Log>> LogManager::logs_in(const LogDirectory& directory) const {
  std::vector<std::shared_ptr<Log>> all;
  const SharedLock lock(mutex_);
  for (const auto* logs : {&logs_, &futures_})
    for (const auto& [partition, placed] : *logs)
      if (placed.directory == &directory) all.push_back(placed.log);
  return all;
}

LogDirectory* LogManager::choose_directory(const Uuid& directory_id) const {
  const auto is_better = [](const LogDirectory& one, const LogDirectory& other) {
    if (one.is_cordoned() != other.is_cordoned()) return other.is_cordoned();
    return one.partition_count < other.partition_count;
  };
  LogDirectory* chosen = nullptr;
  for (const auto& directory : directories_) {
    if (!directory->is_online() || !directory->holds_partitions) continue;
    if (!directory_id.is_zero() && directory->id() == directory_id) return directory.get();
    if (chosen == nullptr || is_better(*directory, *chosen)) chosen = directory.get();
  }
  return chosen;
}

StorageResult<std::shared_ptr<Log>> LogManager::get_or_create(const TopicPartition& partition,
                                                              const Uuid& topic_id,
                                                              std::shared_ptr<const LogConfig> config,
                                                              const Uuid& directory_id, bool is_new) {
  if (auto log = find(partition)) {
    if (!topic_id.is_zero() && log->topic_id() != topic_id)
      if (auto done = log->folder().set_topic_id(topic_id); !done) return std::unexpected(done.error());
    return log;
  }
  const MutexLock creation(creation_);
  if (auto log = find(partition)) return log;
  bool is_unloaded = false;
  {
    const SharedLock lock(mutex_);
    is_unloaded = unloaded_.contains(partition);
  }
  if (is_unloaded) {
    auto log = load_again(partition, topic_id, config);
    if (!log || *log) return log;
  }
  if (!is_new)
    for (const auto& other : directories_)
      if (!other->is_online() && other->holds_partitions)
        return fail(StorageErrorCode::kDirectoryOffline,
                    concat(partition, " may be in ", other->path(), ", which is offline"));
  const auto preferred = preferred_.find(partition);
  LogDirectory* directory = preferred != preferred_.end() && preferred->second->is_online()
                                ? preferred->second
                                : choose_directory(directory_id);
  if (directory == nullptr) return fail(StorageErrorCode::kDirectoryOffline, "no log directory is online");
  forget_checkpoints(*directory, partition);
  if (auto done = directory->journal->forget(partition); !done) return std::unexpected(done.error());
  const std::string path = join_path(directory->path(), partition.to_string());
  if (auto made = files_.make_directory(path); !made && made.error().code == EEXIST) {
    if (const auto entries = files_.list(path); !entries || !entries->empty())
      return fail(StorageErrorCode::kAlreadyExists, concat(path, " exists but could not be loaded"));
  } else if (!made) {
    if (made.error().is_no_space())
      set_full(*directory);
    else
      set_offline(directory->path(), made.error().to_string());
    return std::unexpected(to_storage_error(made.error()));
  }
  auto log =
      open_log(environment_, {partition, topic_id, path}, std::move(config), {.is_new = true, .clean = true});
  if (!log) {
    (void)remove_tree(files_, path);
    return log;
  }
  (*log)->journal().use(directory->journal.get(), config_.uses_journal);
  preferred_.erase(partition);
  const ExclusiveLock lock(mutex_);
  logs_.emplace(partition, Placed{*log, directory});
  ++directory->partition_count;
  return log;
}

void LogManager::forget_checkpoints(LogDirectory& directory, const TopicPartition& partition) {
  const MutexLock checkpoints(checkpoints_);
  if (!directory.checkpoints_name(partition)) return;
  write_recovery_points(directory);
  write_high_watermarks(directory);
  forget_cleaner_offset(directory, partition);
}

// Returns "<partition>.<32 hex digits>-delete", shortened to the maximum length of a file name.
std::string LogManager::free_name(const std::string& partition, std::string_view suffix) {
  const std::string tail = concat('.', to_hex(Uuid::random(random_).bytes), suffix);
  return partition.substr(0, kNameBytesMax - tail.size()) + tail;
}

StorageResult<void> LogManager::remove(const TopicPartition& partition) {
  const MutexLock creation(creation_);
  drop_future(partition);
  std::shared_ptr<Log> log;
  LogDirectory* directory = nullptr;
  {
    const ExclusiveLock lock(mutex_);
    const auto found = logs_.find(partition);
    if (found != logs_.end()) {
      log = std::move(found->second.log);
      directory = found->second.directory;
      logs_.erase(found);
      --directory->partition_count;
    }
  }
  if (!log) return remove_unloaded(partition);
  const std::string path = join_path(directory->path(), free_name(partition.to_string(), "-delete"));
  auto done = log->rename_directory(path);
  directory->has_unsynced_removals = true;
  log->abandon();
  {
    const MutexLock checkpoints(checkpoints_);
    forget_cleaner_offset(*directory, partition);
  }
  if (done) deletions_.add_directory(path, clock_.monotonic_ms() + log->config()->file_delete_delay_ms);
  return done;
}

StorageResult<void> LogManager::remove_unloaded(const TopicPartition& partition) {
  LogDirectory* directory = nullptr;
  {
    const ExclusiveLock lock(mutex_);
    const auto found = unloaded_.find(partition);
    if (found == unloaded_.end()) return fail(StorageErrorCode::kNotFound, partition.to_string());
    directory = found->second.directory;
    unloaded_.erase(found);
  }
  const std::string path = join_path(directory->path(), free_name(partition.to_string(), "-delete"));
  const auto done = files_.rename(join_path(directory->path(), partition.to_string()), path);
  {
    const MutexLock checkpoints(checkpoints_);
    forget_cleaner_offset(*directory, partition);
  }
  if (!done) return std::unexpected(to_storage_error(done.error()));
  directory->has_unsynced_removals = true;
  deletions_.add_directory(path, clock_.monotonic_ms());
  return {};
}

void LogManager::sync_removals() {
  for (const auto& directory : directories_) {
    if (!directory->has_unsynced_removals.exchange(false) || !directory->is_online()) continue;
    if (const auto done = files_.sync_directory(directory->path()); !done)
      failed(*directory, std::unexpected(to_storage_error(done.error())));
  }
}

std::vector<DirectoryDescription> LogManager::describe() const {
  std::vector<DirectoryDescription> all;
  for (const auto& directory : directories_) {
    if (!directory->holds_partitions) continue;
    DirectoryDescription& description = all.emplace_back();
    description.path = directory->path();
    description.id = directory->id();
    description.online = directory->is_online();
    description.cordoned = directory->is_cordoned();
    if (!description.online) continue;
    if (const auto space = files_.disk_space(directory->path())) {
      description.total_bytes = space->total_bytes;
      description.usable_bytes = space->usable_bytes;
    }
    for (const auto& log : logs_in(*directory)) {
      const auto current = find(log->partition());
      const bool is_future = current != log;
      const std::int64_t goal = is_future && current ? current->log_end_offset() : log->high_watermark();
      description.partitions.push_back({.partition = log->partition(),
                                        .size_bytes = log->size_bytes(),
                                        .offset_lag = std::max<std::int64_t>(0, goal - log->log_end_offset()),
                                        .is_future = is_future});
    }
  }
  return all;
}

std::optional<Uuid> LogManager::directory_of(const TopicPartition& partition) const {
  const SharedLock lock(mutex_);
  const auto found = logs_.find(partition);
  if (found == logs_.end()) return std::nullopt;
  return found->second.directory->id();
}

std::vector<Uuid> LogManager::online_directory_ids() const {
  std::vector<Uuid> ids;
  for (const auto& directory : directories_)
    if (directory->is_online() && directory->holds_partitions) ids.push_back(directory->id());
  return ids;
}

void LogManager::set_cordoned(const std::vector<std::string>& paths) {
  for (const auto& directory : directories_)
    directory->set_cordoned(std::find(paths.begin(), paths.end(), directory->path()) != paths.end());
}

bool LogManager::takes_new_partitions() const {
  return std::any_of(directories_.begin(), directories_.end(), [](const auto& directory) {
    return directory->holds_partitions && directory->is_online() && !directory->is_cordoned();
  });
}

std::vector<std::string> LogManager::offline_directories() const {
  std::vector<std::string> paths;
  for (const auto& directory : directories_)
    if (!directory->is_online()) paths.push_back(directory->path());
  return paths;
}

std::optional<std::int64_t> LogManager::previous_broker_epoch() const {
  std::optional<std::int64_t> epoch;
  for (const auto& directory : directories_) {
    if (!directory->holds_partitions) continue;
    const auto here = directory->previous_broker_epoch();
    if (!directory->is_online() || !here || (epoch && *epoch != *here)) return std::nullopt;
    epoch = here;
  }
  return epoch;
}

bool LogManager::failed(LogDirectory& directory, const StorageResult<void>& done) {
  if (done) return false;
  if (done.error().code == StorageErrorCode::kNoSpace)
    manager_logger.error(directory.path(), ": ", done.error().to_string());
  else
    set_offline(directory.path(), done.error().to_string());
  return true;
}

// Syncs the metadata of new partitions, which creation does not sync.
void LogManager::sync_new_partitions(LogDirectory& directory) {
  std::vector<std::shared_ptr<Log>> created = logs_in(directory);
  std::erase_if(created, [](const auto& log) { return !log->folder().has_unsynced_metadata(); });
  if (created.size() < kSyncAllFrom || files_.is_shared(directory.path())) {
    for (const auto& log : created)
      if (failed(directory, log->folder().sync_metadata())) return;
    return;
  }
  const auto synced = files_.sync_all(directory.path());
  if (synced)
    for (const auto& log : created) log->folder().metadata_was_synced();
  else if (synced.error().is_too_many_files())
    manager_logger.error(synced.error().to_string());
  else
    set_offline(directory.path(), synced.error().to_string());
}

void LogManager::write_recovery_points(LogDirectory& directory) {
  OffsetMap recovery_points, start_offsets;
  for (const auto& log : logs_in(directory)) {
    recovery_points[log->partition()] = log->flusher().recovery_start();
    const std::int64_t first = log->segment_list().first_base_offset();
    // Without an entry, the log starts at its first segment.
    if (log->log_start_offset() > first || log->config()->is_tiered ||
        (first > 0 && log->folder().has_unsynced_names()))
      start_offsets[log->partition()] = log->log_start_offset();
  }
  {
    const SharedLock lock(mutex_);
    for (const auto& [partition, unloaded] : unloaded_) {
      if (unloaded.directory != &directory) continue;
      if (unloaded.options.recovery_point_known) recovery_points[partition] = unloaded.options.recovery_point;
      if (unloaded.options.log_start_offset > 0) start_offsets[partition] = unloaded.options.log_start_offset;
    }
  }
  if (failed(directory, directory.write_offsets(LogDirectory::kRecoveryPoints, recovery_points))) return;
  failed(directory, directory.write_offsets(LogDirectory::kLogStartOffsets, start_offsets));
}

void LogManager::write_high_watermarks(LogDirectory& directory) {
  OffsetMap high_watermarks;
  for (const auto& log : logs_in(directory)) high_watermarks[log->partition()] = log->high_watermark();
  {
    const SharedLock lock(mutex_);
    for (const auto& [partition, unloaded] : unloaded_)
      if (unloaded.directory == &directory) high_watermarks[partition] = unloaded.options.high_watermark;
  }
  failed(directory, directory.write_offsets(LogDirectory::kHighWatermarks, high_watermarks));
}

OffsetMap LogManager::cleaner_offsets() const {
  OffsetMap all;
  const MutexLock checkpoints(checkpoints_);
  for (const auto& [directory, offsets] : cleaner_offsets_) all.insert(offsets.begin(), offsets.end());
  return all;
}

bool LogManager::has_cleaner_offset(const TopicPartition& partition) const {
  const MutexLock checkpoints(checkpoints_);
  return std::ranges::any_of(cleaner_offsets_,
                             [&](const auto& one) { return one.second.contains(partition); });
}

void LogManager::write_cleaner_offset(const TopicPartition& partition, std::int64_t first_dirty_offset) {
  const MutexLock checkpoints(checkpoints_);
  LogDirectory* directory = nullptr;
  {
    const SharedLock lock(mutex_);
    const auto found = logs_.find(partition);
    if (found == logs_.end() || !found->second.directory->is_online()) return;
    directory = found->second.directory;
  }
  OffsetMap& offsets = cleaner_offsets_[directory];
  offsets[partition] = first_dirty_offset;
  failed(*directory, directory->write_offsets(LogDirectory::kCleanerOffsets, offsets));
}

void LogManager::forget_cleaner_offset(LogDirectory& directory, const TopicPartition& partition) {
  OffsetMap& offsets = cleaner_offsets_[&directory];
  if (offsets.erase(partition) == 0 || !directory.is_online()) return;
  failed(directory, directory.write_offsets(LogDirectory::kCleanerOffsets, offsets));
}

void LogManager::checkpoint_recovery_points() {
  checkpoint_journals(false);
  // Done before taking the mutex, because creations and removals of partitions wait for it.
  for (const auto& directory : directories_)
    if (directory->is_online() && directory->holds_partitions) sync_new_partitions(*directory);
  for (const auto& log : logs())
    if (auto done = log->inventory().store(); !done && !log->is_offline())
      manager_logger.error("Cannot write the inventory of ", log->partition(), ": ",
                           done.error().to_string());
  const MutexLock checkpoints(checkpoints_);
  for (const auto& directory : directories_)
    if (directory->is_online() && directory->holds_partitions) write_recovery_points(*directory);
}

void LogManager::checkpoint_high_watermarks() {
  const MutexLock checkpoints(checkpoints_);
  for (const auto& directory : directories_)
    if (directory->is_online() && directory->holds_partitions) write_high_watermarks(*directory);
}

void LogManager::flush_due_logs() {
  checkpoint_journals(true);
  for (const auto& log : logs())
    if (!log->is_offline())
      if (auto done = log->flusher().flush_if_due(); !done && done.error().code != StorageErrorCode::kClosed)
        manager_logger.error("Cannot flush ", log->partition(), ": ", done.error().to_string());
}

void LogManager::enforce_retention() {
  for (const auto& log : logs())
    if (!log->is_offline())
      if (auto done = storage::enforce_retention(*log);
          !done && done.error().code != StorageErrorCode::kClosed)
        manager_logger.error("Cannot apply retention to ", log->partition(), ": ", done.error().to_string());
}

void LogManager::delete_pending_files() {
  deletions_.run(files_, clock_.monotonic_ms());
}

void LogManager::check_logs() {
  checker_.step([this] { return logs(); });
}

void LogManager::expire_producers() {
  for (const auto& log : logs()) log->producers().expire();
}

// Returns true if all logs of the directory are completely on disk.
bool LogManager::close_logs(LogDirectory& directory) {
  const auto logs = logs_in(directory);
  const auto changed = std::count_if(logs.begin(), logs.end(),
                                     [](const auto& log) { return log->flusher().has_unsynced_data(); });
  const bool sync_all =
      static_cast<std::size_t>(changed) >= kSyncAllFrom && !files_.is_shared(directory.path());
  for (const auto& log : logs)
    if (auto done = log->close(!sync_all); !done) {
      manager_logger.error("Cannot close ", log->partition(), ": ", done.error().to_string());
      return false;
    }
  if (!sync_all) return true;
  checkpoints_.assume_locked();      // by shutdown()
  write_recovery_points(directory);  // before the inventories, which are not synced
  const auto synced = files_.sync_all(directory.path());
  if (synced)
    for (const auto& log : logs) log->close_was_synced();
  else
    set_offline(directory.path(), synced.error().to_string());
  return synced.has_value();
}

void LogManager::shutdown(std::int64_t broker_epoch, bool keep_locks) {
  // Without a completed load() there is nothing valid to write to the checkpoints.
  if (!loaded_) {
    if (!keep_locks) release_locks();
    return;
  }
  const MutexLock checkpoints(checkpoints_);
  std::vector<LogDirectory*> closing;
  for (const auto& directory : directories_)
    if (directory->is_online() && directory->holds_partitions) closing.push_back(directory.get());
  for (LogDirectory* directory : closing) write_high_watermarks(*directory);
  std::vector<LogDirectory*> clean;
  for (LogDirectory* directory : closing) {
    const bool closed = close_logs(*directory) && directory->journal->clear();
    if (!directory->is_online()) continue;
    write_recovery_points(*directory);
    if (closed && directory->is_online() && directory->loaded) clean.push_back(directory);
  }
  for (LogDirectory* directory : clean) failed(*directory, directory->write_clean_shutdown(broker_epoch));
  if (!keep_locks) release_locks();
}

void LogManager::release_locks() {
  for (const auto& directory : directories_) directory->unlock();
}

}  // namespace barnabas::storage
