#include "storage/directories/log_manager.h"

#include <algorithm>
#include <cerrno>
#include <list>
#include <unordered_set>

#include "common/encoding/hex.h"
#include "common/logging.h"
#include "common/resources/side_by_side.h"
#include "common/strings/text.h"
#include "storage/directories/log_move.h"
#include "storage/log/inventory.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_retention.h"
#include "storage/log/partition_metadata.h"
#include "storage/recovery/cached_pages.h"
#include "storage/recovery/open_log.h"
#include "storage/recovery/stored_logs.h"

namespace barnabas::storage {
namespace {

using Fate = LogTable::Fate;

const Logger manager_logger("storage.LogManager");
constexpr std::size_t kMaxNameBytes = 255;

std::vector<std::string> with_metadata_directory(const LogManagerConfig& config) {
  std::vector<std::string> paths = config.directories;
  if (!config.metadata_directory.empty() && std::ranges::count(paths, config.metadata_directory) == 0)
    paths.push_back(config.metadata_directory);
  return paths;
}

constexpr std::string_view kRemoteCache = "remote-log-index-cache";
constexpr std::string_view kFuture = "-future";
// Clean partitions per loading thread: fewer are not worth another thread.
constexpr std::size_t kJobsPerThread = 32;

// A start leaves an empty folder alone if the broker lacks its partition. Beside a new folder in another
// directory, it would prevent the next start. Returns whether a folder stays. Fails only for a shortage.
StorageResult<bool> remove_empty_folder(FileSystem& files, LogDirectory& directory,
                                        const TopicPartition& partition) {
  const std::string path = join_path(directory.path(), partition.to_string());
  if (!exists(files, path)) return false;
  directory.has_unsynced_removals = true;
  auto done = files.remove_directory(path);
  if (done) done = files.sync_directory(directory.path());
  if (done) return false;
  const StorageError error = to_storage_error(done.error());
  return error.code == StorageErrorCode::kNoSpace ? std::unexpected(error) : StorageResult<bool>(true);
}

}  // namespace

// One of several folders of a partition.
struct FoundCopy {
  std::string folder;
  Uuid directory_id;
  bool is_named;  // by the metadata
};

namespace {

// Zero if it cannot be read.
Uuid stated_topic_id(FileSystem& files, const std::string& folder) {
  const auto content = read_file(files, join_path(folder, kPartitionMetadataName));
  return content ? parse_partition_metadata(as_text(*content)).value_or(Uuid()) : Uuid();
}

// The log's first flush makes the mark's name durable. Without the mark, a start that finds two folders of
// the partition asks the operator to choose.
void mark_as_successor(FileSystem& files, const std::string& folder, const Uuid& directory_id) {
  (void)write_small_file(files, join_path(folder, kSuccessorName), directory_id.to_string(), false);
}

// Whether the broker has made `successor` in place of `old`. An operator's copy of a folder is none, because
// its mark names another directory.
bool replaces(FileSystem& files, const FoundCopy& successor, const FoundCopy& old) {
  const auto mark = read_file(files, join_path(successor.folder, kSuccessorName));
  const auto old_mark = read_file(files, join_path(old.folder, kSuccessorName));
  if (old.is_named || !mark ||
      (!Inventory::is_blank(*mark) && as_text(*mark) != successor.directory_id.to_string()))
    return false;
  return old_mark ? successor.is_named && *old_mark != *mark : old_mark.error().is_not_found();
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
                     log_dirs_.set_offline(directory, error.to_string());
                   }} {
  environment_.on_full = [this](const std::string& path) {
    if (LogDirectory* directory = log_dirs_.find(path)) log_dirs_.set_full(*directory);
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
    if (log_dirs_.find(path) != nullptr)
      return fail(StorageErrorCode::kAlreadyExists,
                  concat("duplicate log directory: ", path, ". List it only once in log.dirs"));
    LogDirectory& directory = log_dirs_.add(path);
    directory.journal = std::make_unique<Journal>(
        files_, path,
        [this, &directory](const TopicPartition& one) { return flush_for_journal(directory, one); },
        Journal::Listeners{environment_.on_full, environment_.on_io_error});
    directory.holds_partitions =
        std::find(config_.directories.begin(), config_.directories.end(), path) != config_.directories.end();
    if (auto done = directory.open(); !done) {
      if (done.error().code == StorageErrorCode::kLocked) return done;
      log_dirs_.set_offline(path, done.error().to_string());
    }
  }
  return log_dirs_.settle_identities(cluster_id, node_id, random_);
}

Uuid LogManager::metadata_directory_id() const {
  const LogDirectory* directory = log_dirs_.find(config_.metadata_directory);
  return directory == nullptr ? Uuid::zero() : directory->id();
}

std::optional<Uuid> LogManager::directory_of(const TopicPartition& partition) const {
  const auto current = table_.entry_of(partition).current;
  return current ? std::optional(current->directory->id()) : std::nullopt;
}

void LogManager::shutdown(std::int64_t broker_epoch, bool keep_locks) {
  // Without a completed load() there is nothing valid to write to the checkpoints.
  if (loaded_) checkpoints_.stop_cleanly(broker_epoch);
  // A log that could not be closed may be held for longer than the cache of its files exists.
  for (const auto& log : table_.logs())
    if (!log->parts().folder.is_closed()) log->abandon();
  if (!keep_locks) log_dirs_.release_locks();
}

// --- loading ---

struct LogManager::Loading {
  struct Job {
    LogDirectory* directory;
    TopicPartition partition;
    std::string name;  // of its directory
    const Checkpoints* offsets;

    bool is_future() const { return name.ends_with(kFuture); }
    FoundCopy as_copy(const LoadPlan& plan) const {
      return {join_path(directory->path(), name), directory->id(),
              plan.directory_of(partition) == directory->id()};
    }
  };

  bool is_outdated(const Job& job, const LoadPlan& plan, FileSystem& files) const {
    const auto found = copies.find(job.partition);
    if (job.is_future() || found == copies.end()) return false;
    const FoundCopy own = job.as_copy(plan);
    const auto successor = std::ranges::find_if(found->second, [&](const FoundCopy& other) {
      return other.folder != own.folder && replaces(files, other, own) &&
             !(plan.is_stray && plan.is_stray(job.partition, stated_topic_id(files, other.folder)));
    });
    if (successor == found->second.end()) return false;
    manager_logger.warn(own.folder, " is an older copy of ", successor->folder);
    return true;
  }

  // Ends the start if the partition has another folder of its topic, whether or not the two could be loaded.
  void claim(const Job& job, const Uuid& topic_id) const {
    const MutexLock lock(mutex);
    const auto [first, is_new] = claimed.try_emplace(job.partition, job.directory, topic_id);
    const auto& [directory, other_id] = first->second;
    if (!is_new && (topic_id == other_id || topic_id.is_zero() || other_id.is_zero()))
      fatal = two_folders(job, *directory);
  }
  static StorageError two_folders(const Job& job, const LogDirectory& other) {
    return {StorageErrorCode::kAlreadyExists,
            concat(job.partition, " is in two log directories, ", job.directory->path(), " and ",
                   other.path(), ". Move the folder that lacks records out of its directory")};
  }

  std::list<std::pair<LogDirectory*, Checkpoints>> offsets;
  std::vector<Job> jobs;
  std::unordered_map<TopicPartition, std::vector<FoundCopy>> copies;  // if there are several directories
  mutable std::atomic<std::size_t> next{0}, loaded{0}, recovered{0}, strays{0};
  mutable Mutex mutex;
  mutable std::optional<StorageError> fatal GUARDED_BY(mutex);
  mutable std::unordered_map<TopicPartition, std::pair<LogDirectory*, Uuid>> claimed GUARDED_BY(mutex);
};

// Reads the directory's own files and lists its partitions. Returns false if it went offline.
bool LogManager::prepare_directory(LogDirectory& directory, Loading& loading) {
  const auto go_offline = [&](const auto& error) {
    log_dirs_.set_offline(directory.path(), error.to_string());
    return false;
  };
  const auto clean = directory.take_clean_shutdown();
  if (!clean) return go_offline(clean.error());
  if (const auto opened = directory.journal->open(*clean); !opened) return go_offline(opened.error());
  auto& offsets = loading.offsets.emplace_back(&directory, Checkpoints()).second;
  const auto read = [&](std::string_view name, OffsetMap& into) {
    auto found = directory.read_offsets(name);
    if (found) {
      into = std::move(*found);
      return true;
    }
    if (found.error().code != StorageErrorCode::kInvalidFile) return go_offline(found.error());
    // Kafka takes the directory offline here. Verifying every record instead loses nothing.
    manager_logger.warn(found.error().message, "; every log of the directory is recovered");
    directory.was_clean = false;
    return true;
  };
  if (!read(LogDirectory::kRecoveryPoints, offsets.recovery_points) ||
      !read(LogDirectory::kLogStartOffsets, offsets.log_starts) ||
      !read(LogDirectory::kHighWatermarks, offsets.high_watermarks))
    return false;
  auto cleaned = directory.read_offsets(LogDirectory::kCleanerOffsets);
  if (!cleaned && cleaned.error().code != StorageErrorCode::kInvalidFile) return go_offline(cleaned.error());
  if (!cleaned)
    manager_logger.warn(cleaned.error().message, "; all compacted logs count as dirty in ", directory.path());
  if (cleaned) offsets.cleaned_offsets = std::move(*cleaned);
  checkpoints_.assume_cleaner_offsets(directory, offsets.cleaned_offsets);
  const auto entries = files_.list(directory.path());
  if (!entries) return go_offline(entries.error());
  directory.loaded = true;
  has_used_directory_ |=
      std::ranges::count(*entries, LogDirectory::kHighWatermarks, &DirectoryEntry::name) > 0;
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.is_directory || entry.name == kMetadataLog || entry.name == kRemoteCache) continue;
    if (is_deleted_partition(entry.name)) {
      deletions_.add_directory(join_path(directory.path(), entry.name), clock_.monotonic_ms());
    } else if (entry.name.ends_with("-stray")) {
      strays_.add(join_path(directory.path(), entry.name));
      manager_logger.warn("Leaving ", join_path(directory.path(), entry.name), " alone");
    } else if (auto partition = partition_of_directory(entry.name);
               partition && (directory.checkpoints_name(*partition) ||
                             !is_foreign_folder(files_, join_path(directory.path(), entry.name)))) {
      loading.jobs.push_back({&directory, std::move(*partition), entry.name, &offsets});
    } else {
      manager_logger.warn("Ignoring a directory that is not a partition: ",
                          join_path(directory.path(), entry.name));
    }
  }
  return true;
}

// Makes an empty folder for each log that is known to belong here. Its load then finds what was in it.
void LogManager::restore_folders(Loading& loading, const LoadPlan& plan) {
  std::unordered_set<TopicPartition> found;
  for (const Loading::Job& job : loading.jobs) found.insert(job.partition);
  for (const auto& [directory, offsets] : loading.offsets) {
    std::vector<TopicPartition> known;
    // A file system without a journal of its own can lose a new folder although its name was synced.
    for (const auto& [partition, topic_id] : directory->journal->new_logs_of_last_run())
      if (!offsets.recovery_points.contains(partition) && !plan.is_stray(partition, topic_id))
        known.push_back(partition);
    // A new log would give out the lost offsets again. After a crash, they may be those of a deleted topic.
    for (const auto& [partition, end] : offsets.recovery_points)
      if (directory->was_clean && end > 0 && !found.contains(partition) && plan.is_only_copy &&
          plan.is_only_copy(partition))
        known.push_back(partition);
    for (const TopicPartition& partition : known) {
      const bool is_here = loading.offsets.size() == 1 ||
                           (plan.directory_of && plan.directory_of(partition) == directory->id());
      if (!is_here || !found.insert(partition).second) continue;
      const std::string name = partition.to_string();
      if (const auto made = files_.make_directory(join_path(directory->path(), name)); !made)
        return log_dirs_.set_offline(directory->path(), made.error().to_string());
      loading.jobs.push_back({directory, partition, name, &offsets});
    }
  }
}

StorageResult<LoadReport> LogManager::load(const LoadPlan& plan) {
  const std::int64_t begun_ms = clock_.monotonic_ms();
  Loading loading;
  std::size_t directories = 0;
  for (const auto& directory : log_dirs_.all())
    if (directory->is_online() && directory->holds_partitions)
      directories += prepare_directory(*directory, loading) ? 1 : 0;
  if (plan.is_stray && log_dirs_.offline_paths().empty()) restore_folders(loading, plan);
  for (const Loading::Job& job : loading.jobs)
    if (directories > 1 && plan.directory_of && !job.is_future())
      loading.copies[job.partition].push_back(job.as_copy(plan));
  const auto work = [&] {
    for (std::size_t job; (job = loading.next.fetch_add(1)) < loading.jobs.size();)
      load_partition(loading, job, plan);
  };
  // A clean log loads in microseconds; recovery of a log may take seconds.
  const bool clean = std::ranges::all_of(log_dirs_.all(), [](const auto& directory) {
    return directory->was_clean || !directory->is_online() || !directory->holds_partitions;
  });
  const std::size_t threads =
      std::min(clean ? loading.jobs.size() / kJobsPerThread : loading.jobs.size(),
               directories * static_cast<std::size_t>(std::max(1, config_.recovery_threads_per_directory)));
  run_side_by_side(threads, work);
  {
    const MutexLock lock(loading.mutex);
    if (loading.fatal) return std::unexpected(*loading.fatal);
  }
  take_up_moves(plan);
  log_dirs_.sync_removals();
  loaded_ = true;
  files_.end_start();
  // The journal's checkpoint needs these records on disk, and so does a leader with flush.messages.
  for (const auto& directory : log_dirs_.all())
    if (directory->is_online())
      checkpoints_.flush_together(*directory, [this, &directory](const Log& log) {
        return config_.uses_journal || directory->journal->has(log.partition()) ||
               log.log_end_offset() - log.recovery_point() >= log.config()->flush_messages;
      });
  checkpoint_journals(false);
  checkpoints_.store_after_recovery();
  return LoadReport{loading.loaded, loading.recovered, loading.strays, clock_.monotonic_ms() - begun_ms};
}

StorageResult<std::shared_ptr<Log>> LogManager::open_and_replay(LogDirectory& directory,
                                                                const TopicPartition& partition,
                                                                const std::string& name,
                                                                std::shared_ptr<const LogConfig> config,
                                                                const LogOpenOptions& options) {
  auto log =
      open_log(environment_, {partition, {}, join_path(directory.path(), name)}, std::move(config), options);
  if (!log || name.ends_with(kFuture)) return log;
  // After kill -9, a log that has used the journal from its start may have nothing on disk yet.
  if (directory.journal->has(partition) && (*log)->recovery_point() == 0) {
    (*log)->parts().folder.note_new_names();
    if (!(*log)->topic_id().is_zero()) (*log)->parts().folder.note_new_metadata();
  }
  if (auto done = (*log)->parts().journal.replay(*directory.journal); !done)
    return std::unexpected(done.error());
  (*log)->raise_high_watermark(options.high_watermark);
  (*log)->parts().journal.use(directory.journal.get(), config_.uses_journal);
  return log;
}

void LogManager::load_partition(const Loading& loading, std::size_t job, const LoadPlan& plan) {
  const auto& [directory, partition, name, offsets] = loading.jobs[job];
  const bool is_future = loading.jobs[job].is_future();
  if (!directory->is_online()) return;
  const bool is_outdated = loading.is_outdated(loading.jobs[job], plan, files_);
  if (!is_future && plan.is_stray && plan.is_stray(partition, {}))
    if (const auto entries = files_.list(join_path(directory->path(), name)); entries && entries->empty())
      return;  // nothing shows that it is a partition's
  auto config = plan.config_of ? plan.config_of(partition.topic) : plan.default_config;
  if (!config) config = plan.default_config;
  LogOpenOptions options = offsets->options_of(partition, directory->was_clean);
  options.recovery_threads = config_.recovery_threads_per_directory;
  if (plan.topic_id_of) options.topic_id = plan.topic_id_of(partition.topic);
  if (directory->journal->has(partition))
    drop_cached_pages(files_, join_path(directory->path(), name), options.recovery_point);
  auto log = open_and_replay(*directory, partition, name, config, options);
  if (!log)
    manager_logger.error("Cannot load ", name, " from ", directory->path(), ": ", log.error().to_string());
  // Only a load can tell a damaged topic id from that of another topic.
  const Uuid topic_id = log ? (*log)->topic_id() : Uuid();
  const bool is_stray = is_outdated || (plan.is_stray && plan.is_stray(partition, topic_id));
  if (!is_future && !is_stray && loading.copies.contains(partition))
    loading.claim(loading.jobs[job],
                  log ? topic_id : stated_topic_id(files_, join_path(directory->path(), name)));
  if (log && is_stray) {
    loading.strays.fetch_add(1);
    const MutexLock creation(creation_);
    const auto done = set_aside(*directory, partition, log->get());
    if (done) return;
    manager_logger.error("Cannot rename the unused folder ", name, ": ", done.error().to_string());
  }
  if (!log || is_stray) {
    const bool is_named = !is_stray && plan.directory_of && plan.directory_of(partition) == directory->id();
    if (!is_future && !is_outdated)
      table_.add_unloaded(partition, {directory, options, config, is_stray ? Fate::kSetAside : Fate::kLoad},
                          /*replaces=*/is_named);
    const auto is_original = [&](const Loading::Job& other) {
      return other.partition == partition && !other.is_future();
    };
    const bool has_original = is_future && std::ranges::any_of(loading.jobs, is_original);
    // The move ends. If it is repeated, the next start must not find two copies.
    if (has_original && !is_named && !is_stray)
      deletions_.add_directory(join_path(directory->path(), name), clock_.monotonic_ms());
    // After a stop between the two renames of a move, an empty log would take the place of this only copy.
    if (is_future && is_named && !has_original && log_dirs_.offline_paths().empty())
      log_dirs_.set_offline(directory->path(), concat("cannot load ", name,
                                                      ", the only copy of its partition here: ", log.error(),
                                                      ". To give it up, move that folder away"));
    // The next stop must not mark unverified logs as clean.
    const MutexLock lock(loading.mutex);
    if (!directory->was_clean) directory->loaded = false;
    return;
  }
  if (!table_.add({*log, directory}, is_future ? Role::kFuture : Role::kCurrent)) {
    const MutexLock lock(loading.mutex);
    const LogTable::Entry other = table_.entry_of(partition);
    loading.fatal = Loading::two_folders(loading.jobs[job],
                                         *(is_future ? other.future : other.current).value().directory);
    return;
  }
  loading.loaded.fetch_add(1);
  if (!directory->was_clean) loading.recovered.fetch_add(1);
}

// The reason of the earlier failure, for example a full disk, may no longer exist.
StorageResult<std::shared_ptr<Log>> LogManager::load_again(const TopicPartition& partition,
                                                           const Uuid& topic_id,
                                                           std::shared_ptr<const LogConfig> config) {
  const LogTable::Unloaded found = table_.entry_of(partition).unloaded.value();
  if (found.fate != Fate::kLoad) {
    if (!found.directory->is_online()) return nullptr;  // The next start finds it again.
    const auto done =
        found.fate == Fate::kDelete ? remove_unloaded(partition) : set_aside_unloaded(partition, found);
    if (!done) return std::unexpected(done.error());
    return nullptr;
  }
  auto log =
      open_and_replay(*found.directory, partition, partition.to_string(), std::move(config), found.options);
  if (!log) return log;
  const Uuid known = (*log)->topic_id();
  if (!topic_id.is_zero() && !known.is_zero() && known != topic_id) {
    if (auto done = set_aside(*found.directory, partition, log->get()); !done)
      return std::unexpected(done.error());
    table_.erase_unloaded(partition);
    return nullptr;
  }
  if (known != topic_id && !topic_id.is_zero())
    if (auto done = (*log)->parts().folder.set_topic_id(topic_id); !done)
      return std::unexpected(done.error());
  manager_logger.info("Loaded ", partition, " from ", found.directory->path(), " after an earlier failure");
  table_.replace_unloaded({*log, found.directory});
  return log;
}

void LogManager::clear_unloaded() {
  for (const auto& directory : log_dirs_.all())
    for (const auto& [partition, options] : table_.unloaded_in(*directory)) {
      const MutexLock creation(creation_);
      const auto found = table_.entry_of(partition).unloaded;
      if (!found || !directory->is_online()) continue;
      StorageResult<void> done;
      if (found->fate == Fate::kDelete) done = remove_unloaded(partition);
      if (found->fate == Fate::kSetAside && !directory->is_full) done = set_aside_unloaded(partition, *found);
      if (!done)
        manager_logger.error("Cannot rename the unused folder of ", partition, ": ",
                             done.error().to_string());
    }
}

// The log first gets its records from the journal, unless it cannot be loaded even with free space.
StorageResult<void> LogManager::set_aside_unloaded(const TopicPartition& partition,
                                                   const LogTable::Unloaded& stray) {
  LogDirectory& directory = *stray.directory;
  std::shared_ptr<Log> log;
  if (directory.journal->has(partition) &&
      exists(files_, join_path(directory.path(), partition.to_string()))) {
    auto opened = open_and_replay(directory, partition, partition.to_string(), stray.config, stray.options);
    if (!opened && (opened.error().code == StorageErrorCode::kNoSpace || !directory.is_online()))
      return std::unexpected(opened.error());
    log = opened.value_or(nullptr);
  }
  auto done = set_aside(directory, partition, log.get());
  if (done) table_.erase_unloaded(partition);
  return done;
}

// Takes a replica that is not in the cluster metadata out of service. Its files are kept under another name.
StorageResult<void> LogManager::set_aside(LogDirectory& directory, const TopicPartition& partition,
                                          Log* log) {
  const std::string name = free_name(partition.to_string(), "-stray");
  const std::string path = join_path(directory.path(), name);
  StorageResult<void> done;
  if (log != nullptr) {
    done = log->close();
    if (done) done = log->rename_directory(path);
    log->abandon();
  } else if (const auto renamed = files_.rename(join_path(directory.path(), partition.to_string()), path);
             !renamed && !renamed.error().is_not_found()) {
    done = std::unexpected(to_storage_error(renamed.error()));
  }
  directory.has_unsynced_removals = true;
  checkpoints_.forget_cleaner_offset(directory, partition);
  // An operator may have deleted the folder.
  if (!done || !exists(files_, path)) return done;
  manager_logger.warn(partition, " is unknown to the metadata: renamed to ", name);
  strays_.add(path);
  return {};
}

// --- creation and removal ---

bool LogManager::lacks_directory_of(const TopicPartition& partition, const Uuid& directory_id) const {
  if (!has_used_directory_ || directory_id.is_zero()) return false;
  const LogTable::Entry entry = table_.entry_of(partition);
  return !entry.current && !entry.unloaded && log_dirs_.offline_paths().empty() &&
         std::ranges::count(log_dirs_.online_ids(), directory_id) == 0;
}

StorageResult<std::shared_ptr<Log>> LogManager::get_or_create(const TopicPartition& partition,
                                                              const Uuid& topic_id,
                                                              std::shared_ptr<const LogConfig> config,
                                                              const Uuid& directory_id, bool is_new) {
  if (auto log = find(partition)) {
    if (!topic_id.is_zero() && log->topic_id() != topic_id)
      if (auto done = log->parts().folder.set_topic_id(topic_id); !done) return std::unexpected(done.error());
    return log;
  }
  const MutexLock creation(creation_);
  if (auto log = find(partition)) return log;
  if (const auto unloaded = table_.entry_of(partition).unloaded) {
    if (is_new && !unloaded->directory->is_online()) table_.set_fate(partition, Fate::kSetAside);
    auto log = load_again(partition, topic_id, config);
    if (!log || *log) return log;
  }
  if (!is_new)
    for (const auto& other : log_dirs_.all())
      if (!other->is_online() && other->holds_partitions)
        return fail(StorageErrorCode::kDirectoryOffline,
                    concat(partition, " may be in ", other->path(), ", which is offline"));
  if (is_new) drop_future(partition);
  const auto preferred = preferred_.find(partition);
  LogDirectory* directory = preferred != preferred_.end() && preferred->second->is_online()
                                ? preferred->second
                                : log_dirs_.choose(directory_id);
  if (directory == nullptr) return fail(StorageErrorCode::kDirectoryOffline, "no log directory is online");
  // A directory that is offline, or is no longer in log.dirs, may have an older folder of the partition.
  bool is_successor =
      !log_dirs_.offline_paths().empty() || (!directory_id.is_zero() && directory_id != directory->id());
  for (const auto& other : log_dirs_.all()) {
    if (other.get() == directory || !other->is_online() || !other->holds_partitions) continue;
    const auto keeps_folder = remove_empty_folder(files_, *other, partition);
    if (!keeps_folder) return std::unexpected(keeps_folder.error());
    is_successor |= *keeps_folder;
  }
  if (auto done = checkpoints_.forget(*directory, partition); !done) return std::unexpected(done.error());
  if (auto done = directory->journal->forget(partition); !done) return std::unexpected(done.error());
  const std::string path = join_path(directory->path(), partition.to_string());
  if (auto made = files_.make_directory(path); !made && made.error().code == EEXIST) {
    if (const auto entries = files_.list(path); !entries || !entries->empty())
      return fail(StorageErrorCode::kAlreadyExists, concat(path, " exists but could not be loaded"));
  } else if (!made) {
    if (made.error().is_no_space())
      log_dirs_.set_full(*directory);
    else
      log_dirs_.set_offline(directory->path(), made.error().to_string());
    return std::unexpected(to_storage_error(made.error()));
  }
  if (is_successor) mark_as_successor(files_, path, directory->id());
  auto log =
      open_log(environment_, {partition, topic_id, path}, std::move(config), {.is_new = true, .clean = true});
  if (!log) {
    give_up_folder(*directory, partition, path);
    return log;
  }
  // The journal would not restore the mark. On a full disk, the first flush needs the reserve.
  if (config_.uses_journal && !is_successor && !files_.is_shared(path) &&
      files_.has_reserve_for(directory->path(), directory->partition_count + 1))
    (*log)->parts().journal.use_from_start(*directory->journal);
  else
    (*log)->parts().journal.use(directory->journal.get(), config_.uses_journal);
  preferred_.erase(partition);
  table_.add({*log, directory}, Role::kCurrent);
  return log;
}

// Beside another folder of its partition, it would end the next start. A rename needs no descriptor.
void LogManager::give_up_folder(const LogDirectory& directory, const TopicPartition& partition,
                                const std::string& folder) {
  // The next attempt can choose another directory, so a power loss must not bring the folder back.
  if (remove_tree(files_, folder)) return void(files_.sync_directory(directory.path()));
  const std::string retired = join_path(directory.path(), free_name(partition.to_string(), "-delete"));
  if (files_.rename(folder, retired)) deletions_.add_directory(retired, clock_.monotonic_ms());
}

// Returns "<partition>.<32 hex digits>-delete", shortened to the maximum length of a file name.
std::string LogManager::free_name(const std::string& partition, std::string_view suffix) {
  const std::string tail = concat('.', to_hex(Uuid::random(random_).bytes), suffix);
  return partition.substr(0, kMaxNameBytes - tail.size()) + tail;
}

StorageResult<void> LogManager::remove(const TopicPartition& partition) {
  const MutexLock creation(creation_);
  drop_future(partition);
  const auto removed = table_.take(partition, Role::kCurrent);
  if (!removed) return remove_unloaded(partition);
  const auto& [log, directory] = *removed;
  const std::string path = join_path(directory->path(), free_name(partition.to_string(), "-delete"));
  auto done = log->rename_directory(path);
  directory->has_unsynced_removals = true;
  log->abandon();
  checkpoints_.forget_cleaner_offset(*directory, partition);
  if (done) deletions_.add_directory(path, clock_.monotonic_ms() + log->config()->file_delete_delay_ms);
  // Under its name, the folder would keep a new log of the partition from being created or loaded.
  if (!done && done.error().code == StorageErrorCode::kNoSpace) {
    const LogOpenOptions options{.recovery_point = log->parts().flusher.recovery_start(),
                                 .log_start_offset = log->log_start_offset()};
    table_.add_unloaded(partition, {directory, options, log->config(), Fate::kDelete}, /*replaces=*/true);
  }
  return done;
}

StorageResult<void> LogManager::remove_unloaded(const TopicPartition& partition) {
  const auto found = table_.entry_of(partition).unloaded;
  if (!found || found->fate == Fate::kSetAside)
    return fail(StorageErrorCode::kNotFound, partition.to_string());
  LogDirectory* directory = found->directory;
  const std::string path = join_path(directory->path(), free_name(partition.to_string(), "-delete"));
  const auto done = files_.rename(join_path(directory->path(), partition.to_string()), path);
  if (!done && !done.error().is_not_found()) {
    table_.set_fate(partition, Fate::kDelete);
    return std::unexpected(to_storage_error(done.error()));
  }
  table_.erase_unloaded(partition);
  checkpoints_.forget_cleaner_offset(*directory, partition);
  directory->has_unsynced_removals = true;
  deletions_.add_directory(path, clock_.monotonic_ms());
  return {};
}

// --- moves ---

void LogManager::prefer_directory(const TopicPartition& partition, const std::string& path) {
  constexpr std::size_t kMaxPreferences = 100'000;  // their partitions may never come
  const MutexLock creation(creation_);
  // No topic has a longer name.
  if (find(partition) || partition.topic.size() > 249) return;
  if (preferred_.size() >= kMaxPreferences && !preferred_.contains(partition))
    preferred_.erase(preferred_.begin());
  preferred_[partition] = log_dirs_.find(path);
}

std::optional<LogManager::Move> LogManager::move_of(const TopicPartition& partition) const {
  const auto [from, to, unloaded] = table_.entry_of(partition);
  if (!from || !to) return std::nullopt;
  return Move{from->log, to->log, from->directory->id(), to->directory->id()};
}

StorageResult<bool> LogManager::begin_move(const TopicPartition& partition, const std::string& path) {
  const MutexLock creation(creation_);
  LogDirectory* target = log_dirs_.find(path);
  if (target == nullptr) return fail(StorageErrorCode::kNotFound, path);
  const LogTable::Entry entry = table_.entry_of(partition);
  if (!entry.current) return fail(StorageErrorCode::kNotFound, partition.to_string());
  const LogTable::Placed& current = *entry.current;
  // The copy of a move that is under way may be the only one by now.
  if (current.log->is_offline()) return fail(StorageErrorCode::kDirectoryOffline, partition.to_string());
  const LogDirectory* under_way = entry.future ? entry.future->directory : nullptr;
  if (under_way == target) return true;
  if (under_way != nullptr) {
    drop_future(partition);
    log_dirs_.sync_removals();  // A power loss must not leave two copies.
  }
  if (current.directory == target) return false;
  if (entry.unloaded && entry.unloaded->directory == target) {
    const std::string folder = join_path(path, partition.to_string());
    if (const auto info = files_.info(folder); info || !info.error().is_not_found())
      return fail(StorageErrorCode::kAlreadyExists, concat(folder, " exists but could not be loaded"));
    table_.erase_unloaded(partition);  // An operator has deleted it.
  }
  // The partition could have another copy in a directory that is offline.
  for (const auto& other : log_dirs_.all())
    if (!other->is_online() && other->holds_partitions)
      return fail(StorageErrorCode::kDirectoryOffline, concat(other->path(), " is offline"));
  if (auto done = checkpoints_.forget(*target, partition); !done) return std::unexpected(done.error());
  if (auto done = target->journal->forget(partition); !done) return std::unexpected(done.error());
  const std::string directory = join_path(path, free_name(partition.to_string(), "-future"));
  if (auto made = files_.make_directory(directory); !made) {
    if (!made.error().is_no_space()) log_dirs_.set_offline(path, made.error().to_string());
    return std::unexpected(to_storage_error(made.error()));
  }
  if (exists(files_, join_path(current.log->directory(), kSuccessorName)))
    mark_as_successor(files_, directory, target->id());
  auto copy = open_log(environment_, {partition, current.log->topic_id(), directory}, current.log->config(),
                       {.is_new = true, .clean = true});
  if (!copy) {
    give_up_folder(*target, partition, directory);
    return std::unexpected(copy.error());
  }
  current.log->parts().folder.set_moving(true);
  table_.add({*copy, target}, Role::kFuture);
  return true;
}

StorageResult<void> LogManager::finish_move(const TopicPartition& partition) {
  const MutexLock creation(creation_);
  const LogTable::Entry entry = table_.entry_of(partition);
  if (!entry.current || !entry.future)
    return fail(StorageErrorCode::kClosed, concat(partition, " is not moving"));
  const LogTable::Placed &from = *entry.current, &to = *entry.future;
  const std::string retired = join_path(from.directory->path(), free_name(partition.to_string(), "-delete"));
  const std::string directory = join_path(to.directory->path(), partition.to_string());
  // After a crash, the moved log must have its log start offset.
  checkpoints_.store_recovery_points_of(*to.directory);
  auto done = continue_in(*from.log, *to.log, directory, retired, to.directory->journal.get());
  // The controller has the replica in the new directory, and replaces it as the leader only if that fails.
  if (!done && from.log->is_offline())
    log_dirs_.set_offline(to.directory->path(),
                          concat("cannot complete the move of ", partition, ": ", done.error()));
  // After the exchange, the copy is the log, whatever has failed since.
  if (from.log->directory() != directory) return done;
  from.log->parts().folder.set_moving(false);
  deletions_.add_directory(retired, clock_.monotonic_ms() + from.log->config()->file_delete_delay_ms);
  table_.complete_move(partition);
  checkpoints_.move_cleaner_offset(partition, *from.directory, *to.directory);
  return done;
}

void LogManager::cancel_move(const TopicPartition& partition) {
  const MutexLock creation(creation_);
  drop_future(partition);
}

void LogManager::drop_future(const TopicPartition& partition) {
  const auto copy = table_.take(partition, Role::kFuture);
  if (!copy) return;
  const std::string path = join_path(copy->directory->path(), free_name(partition.to_string(), "-delete"));
  (void)copy->log->rename_directory(path);  // Otherwise the deletion does that first.
  copy->directory->has_unsynced_removals = true;
  copy->log->abandon();
  if (copy->directory->is_online()) deletions_.add_directory(copy->log->directory(), clock_.monotonic_ms());
}

// After the logs are loaded. A copy without its original takes over if the controller knows it: the last stop
// came while the two were exchanged, or the original's disk is gone. It waits while a directory is offline,
// where the original can have later records.
void LogManager::take_up_moves(const LoadPlan& plan) {
  for (const TopicPartition& partition : moving()) {
    const LogTable::Entry entry = table_.entry_of(partition);
    if (entry.current) {
      Log& log = *entry.current->log;
      // While the copy was offline, compaction may have removed a tombstone whose key the copy still has.
      if ((log.config()->cleanup_compact || checkpoints_.has_cleaner_offset(partition)) &&
          !entry.future->log->truncate_fully_and_start_at(log.log_start_offset()))
        cancel_move(partition);
      else
        log.parts().folder.set_moving(true);
    }
    if (entry.current || entry.unloaded || !log_dirs_.offline_paths().empty()) continue;
    const LogTable::Placed& copy = entry.future.value();
    if (!plan.directory_of || plan.directory_of(partition) != copy.directory->id()) continue;
    const auto done = copy.log->rename_directory(join_path(copy.directory->path(), partition.to_string()));
    if (!done) {
      // Otherwise an empty log would take the place of the only copy.
      log_dirs_.set_offline(copy.directory->path(),
                            concat("cannot complete the move of ", partition, ": ", done.error()));
      continue;
    }
    manager_logger.info("Completed the move of ", partition, " to ", copy.directory->path());
    copy.directory->has_unsynced_removals = true;
    copy.log->parts().journal.use(copy.directory->journal.get(), config_.uses_journal);
    table_.complete_move(partition);
  }
}

// --- periodic work ---

StorageResult<void> LogManager::flush_for_journal(const LogDirectory& directory,
                                                  const TopicPartition& partition) const {
  if (!loaded_) return fail(StorageErrorCode::kNotFound, "the logs are not loaded yet");
  const LogTable::Entry entry = table_.entry_of(partition);
  if (entry.unloaded && entry.unloaded->directory == &directory && entry.unloaded->fate != Fate::kDelete)
    return fail(StorageErrorCode::kNotFound, concat(partition, " is not loaded"));
  Log* log = entry.current ? entry.current->log.get() : nullptr;
  // A log that was deleted or moved needs its entries no longer.
  if (!log || !log->directory().starts_with(join_path(directory.path(), ""))) return {};
  const auto flushed = log->flush_to(log->log_end_offset());
  return flushed || flushed.error().code == StorageErrorCode::kClosed ? StorageResult<void>() : flushed;
}

void LogManager::checkpoint_journals(bool only_large) {
  for (const auto& directory : log_dirs_.all()) {
    if (!directory->is_online() || (only_large && !directory->journal->is_checkpoint_due())) continue;
    // The first flush of a log takes six syncs. But one sync of the file system holds up all commits until it
    // has written everything. With much to write, it only takes the logs that are left after some seconds.
    const auto is_new = [&directory](const Log& log) {
      return log.recovery_point() == 0 && directory->journal->has(log.partition());
    };
    constexpr std::int64_t kSingleFlushesMs = 2'000;
    if (const auto until = clock_.monotonic_ms() + kSingleFlushesMs; directory->journal->is_checkpoint_due())
      for (const auto& log : table_.logs_in(*directory))
        if (clock_.monotonic_ms() < until && is_new(*log))
          (void)log->flush_to(log->log_end_offset());  // the checkpoint repeats a failed flush
    checkpoints_.flush_together(*directory, is_new);
    if (auto done = directory->journal->checkpoint(); !done && !only_large)
      manager_logger.error("Cannot shorten the journal in ", directory->path(), ": ",
                           done.error().to_string());
  }
}

void LogManager::checkpoint_recovery_points() {
  clear_unloaded();
  checkpoint_journals(false);
  if (!config_.uses_journal) checkpoints_.flush_all();
  checkpoints_.store_recovery_points();
}

void LogManager::checkpoint_recovery_point(Log& log, std::int64_t offset) {
  checkpoint_journals(false);
  checkpoints_.store_recovery_point(log, offset);
}

void LogManager::flush_due_logs() {
  checkpoint_journals(true);
  for (const auto& log : logs())
    if (!log->is_offline())
      if (auto done = log->parts().flusher.flush_if_due();
          !done && done.error().code != StorageErrorCode::kClosed)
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

void LogManager::keep_reserves() {
  for (const auto& directory : log_dirs_.all()) {
    if (!directory->is_online()) continue;
    const auto logs = table_.logs_in(*directory);
    std::int64_t bytes = 0;
    for (const auto& log : logs) bytes += log->size_bytes();
    // A start adds records about all partitions to the metadata log.
    const std::size_t count = directory->path() == config_.metadata_directory ? size() : logs.size();
    if (files_.refill(directory->path(), count, bytes) || !directory->holds_partitions) continue;
    log_dirs_.set_full(*directory);
    for (const auto& log : logs)
      (void)storage::enforce_retention(*log);  // the regular check reports failures
    deletions_.hasten(directory->path());
    delete_pending_files();
  }
}

void LogManager::expire_producers() {
  for (const auto& log : logs()) log->parts().producers.expire();
}

}  // namespace barnabas::storage
