// Finds and loads the logs in a LogManager's directories.
#include <algorithm>
#include <thread>
#include <unordered_map>

#include "common/logging.h"
#include "common/mutex.h"
#include "common/text.h"
#include "storage/log_loader.h"
#include "storage/log_manager.h"
#include "storage/partition_metadata.h"
#include "storage/stored_logs.h"

namespace barnabas::storage {
namespace {

const Logger load_logger("storage.LogManager");
constexpr std::string_view kMetadataLog = "__cluster_metadata-0", kRemoteCache = "remote-log-index-cache";
constexpr std::string_view kFuture = "-future";
// Clean partitions per loading thread: fewer are not worth another thread.
constexpr std::size_t kJobsPerThread = 32;

// Whether the replica was made again in `successor`, as happens while its directory is offline. That is not
// so if an operator has copied `successor` to `folder`, which may then be the only whole copy.
bool is_replaced(FileSystem& files, const std::string& folder, const std::string& successor) {
  if (folder == successor) return false;
  const std::string old_path = join_path(folder, kPartitionMetadataName);
  const std::string new_path = join_path(successor, kPartitionMetadataName);
  const auto old_info = files.info(old_path), new_info = files.info(new_path);
  const auto old_id = read_file(files, old_path), new_id = read_file(files, new_path);
  if (!old_info || !new_info || !old_id || !new_id || *old_id != *new_id) return false;
  constexpr std::int64_t kCoarsestTimeMs = 1000;  // that tools keep when they copy a file
  if (new_info->modified_ms < old_info->modified_ms + kCoarsestTimeMs) return false;
  load_logger.warn(folder, " is an older copy of ", successor, ", which the metadata names");
  return true;
}

}  // namespace

struct LogManager::Loading {
  struct Job {
    LogDirectory* directory;
    TopicPartition partition;
    std::string name;  // of its directory
    const Checkpoints* offsets;

    bool is_future() const { return name.ends_with(kFuture); }
  };
  std::vector<std::unique_ptr<Checkpoints>> offsets;
  std::vector<Job> jobs;
  std::unordered_map<TopicPartition, std::string> in_place;  // the folders that the metadata names
  mutable std::atomic<std::size_t> next{0}, loaded{0}, recovered{0}, strays{0};
  mutable Mutex mutex;
  mutable std::optional<StorageError> fatal GUARDED_BY(mutex);
};

// Reads the directory's own files and lists its partitions. Returns false if it went offline.
bool LogManager::prepare_directory(LogDirectory& directory, Loading& loading) {
  const auto clean = directory.take_clean_shutdown();
  if (!clean) {
    set_offline(directory.path(), clean.error().to_string());
    return false;
  }
  if (const auto opened = directory.journal->open(*clean); !opened) {
    set_offline(directory.path(), opened.error().to_string());
    return false;
  }
  auto& offsets = *loading.offsets.emplace_back(std::make_unique<Checkpoints>());
  const auto read = [&](std::string_view name, OffsetMap& into) {
    auto found = directory.read_offsets(name);
    if (found) {
      into = std::move(*found);
      return true;
    }
    if (found.error().code != StorageErrorCode::kInvalidFile) {
      set_offline(directory.path(), found.error().to_string());
      return false;
    }
    // Kafka takes the directory offline here. Verifying every record instead loses nothing.
    load_logger.warn(found.error().message, "; every log of the directory is recovered");
    directory.was_clean = false;
    return true;
  };
  if (!read(LogDirectory::kRecoveryPoints, offsets.recovery_points) ||
      !read(LogDirectory::kLogStartOffsets, offsets.log_starts) ||
      !read(LogDirectory::kHighWatermarks, offsets.high_watermarks))
    return false;
  auto cleaned = directory.read_offsets(LogDirectory::kCleanerOffsets);
  if (!cleaned && cleaned.error().code != StorageErrorCode::kInvalidFile) {
    set_offline(directory.path(), cleaned.error().to_string());
    return false;
  }
  if (!cleaned)
    load_logger.warn(cleaned.error().message, "; all compacted logs count as dirty in ", directory.path());
  if (cleaned) offsets.cleaned_offsets = std::move(*cleaned);
  {
    const MutexLock checkpoints(checkpoints_);
    cleaner_offsets_[&directory] = offsets.cleaned_offsets;
  }
  const auto entries = files_.list(directory.path());
  if (!entries) {
    set_offline(directory.path(), entries.error().to_string());
    return false;
  }
  directory.loaded = true;
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.is_directory || entry.name == kMetadataLog || entry.name == kRemoteCache) continue;
    if (is_deleted_partition(entry.name)) {
      deletions_.add_directory(join_path(directory.path(), entry.name), clock_.monotonic_ms());
    } else if (entry.name.ends_with("-stray")) {
      strays_.add(join_path(directory.path(), entry.name));
      load_logger.warn("Leaving ", join_path(directory.path(), entry.name), " alone");
    } else if (auto partition = partition_of_directory(entry.name);
               partition && (directory.checkpoints_name(*partition) ||
                             !is_foreign_folder(files_, join_path(directory.path(), entry.name)))) {
      loading.jobs.push_back({&directory, std::move(*partition), entry.name, &offsets});
    } else {
      load_logger.warn("Ignoring a directory that is not a partition: ",
                       join_path(directory.path(), entry.name));
    }
  }
  return true;
}

StorageResult<LoadReport> LogManager::load(const LoadPlan& plan) {
  const std::int64_t begun_ms = clock_.monotonic_ms();
  Loading loading;
  std::size_t directories = 0;
  for (const auto& directory : directories_)
    if (directory->is_online() && directory->holds_partitions)
      directories += prepare_directory(*directory, loading) ? 1 : 0;
  for (const Loading::Job& job : loading.jobs)
    if (directories > 1 && plan.directory_of && !job.is_future() &&
        plan.directory_of(job.partition) == job.directory->id())
      loading.in_place[job.partition] = join_path(job.directory->path(), job.name);
  const auto work = [&] {
    for (std::size_t job; (job = loading.next.fetch_add(1)) < loading.jobs.size();)
      load_partition(loading, job, plan);
  };
  // A clean log loads in microseconds; recovery of a log may take seconds.
  const bool clean = std::all_of(directories_.begin(), directories_.end(), [](const auto& directory) {
    return directory->was_clean || !directory->is_online() || !directory->holds_partitions;
  });
  const std::size_t threads =
      std::min(clean ? loading.jobs.size() / kJobsPerThread : loading.jobs.size(),
               directories * static_cast<std::size_t>(std::max(1, config_.recovery_threads_per_directory)));
  std::vector<std::jthread> helpers;
  for (std::size_t i = 1; i < threads; ++i) helpers.emplace_back(work);
  work();
  helpers.clear();
  {
    const MutexLock lock(loading.mutex);
    if (loading.fatal) return std::unexpected(*loading.fatal);
  }
  take_up_moves(plan);
  sync_removals();
  loaded_ = true;
  files_.end_start();
  checkpoint_journals(false);
  // Recovery may have truncated logs below their old recovery points. Records appended from now on are not on
  // disk yet, so the old points must not remain in the checkpoint.
  const MutexLock checkpoints(checkpoints_);
  for (const auto& directory : directories_)
    if (directory->is_online() && directory->partition_count > 0 && !directory->was_clean)
      write_recovery_points(*directory);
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
  if (auto done = (*log)->journal().replay(*directory.journal); !done) return std::unexpected(done.error());
  (*log)->raise_high_watermark(options.high_watermark);
  (*log)->journal().use(directory.journal.get(), config_.uses_journal);
  return log;
}

void LogManager::load_partition(const Loading& loading, std::size_t job, const LoadPlan& plan) {
  const auto& [directory, partition, name, offsets] = loading.jobs[job];
  const bool is_future = loading.jobs[job].is_future();
  if (!directory->is_online()) return;
  const bool was_served_here =
      offsets->high_watermarks.contains(partition) || offsets->recovery_points.contains(partition);
  const auto named = loading.in_place.find(partition);
  const bool is_outdated = !is_future && named != loading.in_place.end() && was_served_here &&
                           is_replaced(files_, join_path(directory->path(), name), named->second);
  if (!is_future && plan.is_stray && plan.is_stray(partition, {}))
    if (const auto entries = files_.list(join_path(directory->path(), name)); entries && entries->empty())
      return;  // nothing shows that it is a partition's
  auto config = plan.config_of ? plan.config_of(partition.topic) : plan.default_config;
  if (!config) config = plan.default_config;
  LogOpenOptions options = offsets->options_of(partition, directory->was_clean);
  options.recovery_threads = config_.recovery_threads_per_directory;
  auto log = open_and_replay(*directory, partition, name, std::move(config), options);
  if (!log) {
    load_logger.error("Cannot load ", name, " from ", directory->path(), ": ", log.error().to_string());
    if (!is_future && !is_outdated) {
      const ExclusiveLock lock(mutex_);
      unloaded_.emplace(partition, Unloaded{directory, options});
    }
    // The next stop must not mark unverified logs as clean.
    const MutexLock lock(loading.mutex);
    if (!directory->was_clean) directory->loaded = false;
    return;
  }
  if (is_outdated || (plan.is_stray && plan.is_stray(partition, (*log)->topic_id()))) {
    loading.strays.fetch_add(1);
    make_stray(*directory, **log);
    return;
  }
  bool added = false;
  {
    const ExclusiveLock lock(mutex_);
    added = (is_future ? futures_ : logs_).try_emplace(partition, Placed{*log, directory}).second;
  }
  if (!added) {
    const MutexLock lock(loading.mutex);
    loading.fatal =
        StorageError{StorageErrorCode::kAlreadyExists,
                     concat(partition, " is in two log directories, ", directory->path(), " is one")};
    return;
  }
  ++directory->partition_count;
  loading.loaded.fetch_add(1);
  if (!directory->was_clean) loading.recovered.fetch_add(1);
}

// The reason of the earlier failure, for example a full disk, may no longer exist.
StorageResult<std::shared_ptr<Log>> LogManager::load_again(const TopicPartition& partition,
                                                           const Uuid& topic_id,
                                                           std::shared_ptr<const LogConfig> config) {
  Unloaded found{};
  {
    const SharedLock lock(mutex_);
    found = unloaded_.at(partition);
  }
  auto log =
      open_and_replay(*found.directory, partition, partition.to_string(), std::move(config), found.options);
  if (!log) return log;
  const Uuid known = (*log)->topic_id();
  if (!topic_id.is_zero() && !known.is_zero() && known != topic_id) {
    {
      const ExclusiveLock lock(mutex_);
      unloaded_.erase(partition);
    }
    set_aside(*found.directory, **log, free_name(partition.to_string(), "-stray"));
    return nullptr;
  }
  if (known != topic_id && !topic_id.is_zero())
    if (auto done = (*log)->folder().set_topic_id(topic_id); !done) return std::unexpected(done.error());
  load_logger.info("Loaded ", partition, " from ", found.directory->path(), " after an earlier failure");
  const ExclusiveLock lock(mutex_);
  unloaded_.erase(partition);
  logs_.emplace(partition, Placed{*log, found.directory});
  ++found.directory->partition_count;
  return log;
}

void LogManager::make_stray(LogDirectory& directory, Log& log) {
  std::string name;
  {
    const MutexLock creation(creation_);
    name = free_name(log.partition().to_string(), "-stray");
  }
  set_aside(directory, log, name);
}

// Takes a replica that is not in the cluster metadata out of service. Its files are kept under another name.
void LogManager::set_aside(LogDirectory& directory, Log& log, const std::string& name) {
  load_logger.warn(log.partition(), " is unknown to the metadata: renamed to ", name);
  const std::string path = join_path(directory.path(), name);
  auto done = log.close();
  if (done) done = log.rename_directory(path);
  directory.has_unsynced_removals = true;
  if (done) {
    strays_.add(path);
  } else {
    load_logger.error("Cannot put ", log.partition(), " aside: ", done.error().to_string());
  }
  log.abandon();
  const MutexLock checkpoints(checkpoints_);
  forget_cleaner_offset(directory, log.partition());
}

}  // namespace barnabas::storage
