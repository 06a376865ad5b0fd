// All partition logs of a broker across its log directories: loading, placement, checkpoints, retention,
// removal and clean stop.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/topic_partition.h"
#include "common/uuid.h"
#include "storage/damage/log_checker.h"
#include "storage/directories/log_checkpoints.h"
#include "storage/directories/reserved_file_system.h"
#include "storage/directories/stray_partitions.h"
#include "storage/files/file_cache.h"
#include "storage/files/pending_deletions.h"
#include "storage/files/storage_error.h"
#include "storage/log/log.h"

namespace barnabas::storage {

struct LogManagerConfig {
  std::vector<std::string> directories;              // log.dirs
  std::string metadata_directory;                    // metadata.log.dir; empty: the first of `directories`
  std::size_t open_files_max = 8000;                 // descriptors kept open; files in use may exceed it
  int recovery_threads_per_directory = 2;            // num.recovery.threads.per.data.dir
  std::int64_t producer_expiration_ms = 86'400'000;  // producer.id.expiration.ms
  std::size_t recent_batches_bytes = 0;              // see RecentBatches
  LogCheckConfig check = {};
  bool uses_journal = false;  // barnabas.flush=group; the journal of the last run is replayed in any case
  ReserveConfig reserve = {};
  std::size_t sync_all_from = 8;  // see LogCheckpoints
};

// What the owner knows about the topics when logs are loaded.
struct LoadPlan {
  std::shared_ptr<const LogConfig> default_config;
  // Returns the configuration of a topic. If empty, the default applies to all topics. Called on loading
  // threads.
  std::function<std::shared_ptr<const LogConfig>(const std::string& topic)> config_of = {};
  // Returns true for a replica that the metadata does not contain; its directory is renamed to -stray. May be
  // empty. Called on loading threads.
  std::function<bool(const TopicPartition&, const Uuid& topic_id)> is_stray = {};
  // Returns the id that the metadata has for a topic, or zero. May be empty.
  std::function<Uuid(const std::string& topic)> topic_id_of = {};
  // Returns the id of the directory that holds the replica according to the metadata. May be empty.
  std::function<Uuid(const TopicPartition&)> directory_of = {};
  // Returns true if the partition is here, and no other replica or object store has its records. May be
  // empty.
  std::function<bool(const TopicPartition&)> is_only_copy = {};
};

struct LoadReport {
  std::size_t logs = 0;
  std::size_t recovered = 0;  // logs whose directory was not shut down cleanly
  std::size_t strays = 0;
  std::int64_t elapsed_ms = 0;
};

// Thread-safe, except that the owner calls open_directories, load and shutdown one after the other. Starts
// threads only for loading and recovery, and joins them. The periodic work is in plain methods, which
// log_maintenance.h calls from a Scheduler. Must outlive every Log it returns.
class LogManager {
 public:
  LogManager(FileSystem& files, const Clock& clock, Random& random, LogManagerConfig config);
  ~LogManager();
  LogManager(const LogManager&) = delete;
  LogManager& operator=(const LogManager&) = delete;

  // Creates missing directories, locks them, and reads or writes meta.properties. A directory that fails goes
  // offline. Fails if no directory is left, if another process holds a lock, or if identities disagree. If
  // `cluster_id` is empty, it is read from meta.properties, which must exist then.
  StorageResult<void> open_directories(const std::string& cluster_id, std::int32_t node_id);
  // Loads all partitions in parallel, except the metadata log.
  StorageResult<LoadReport> load(const LoadPlan& plan);

  LogDirectories& log_dirs() { return log_dirs_; }
  const LogDirectories& log_dirs() const { return log_dirs_; }
  LogCheckpoints& checkpoints() { return checkpoints_; }
  const LogCheckpoints& checkpoints() const { return checkpoints_; }

  // The log of a partition, null if there is none here.
  std::shared_ptr<Log> find(const TopicPartition& partition) const { return table_.find(partition); }
  // Whether the partition has no folder here, and the node has kept another log directory, but not this one.
  // A node that has kept none has new disks instead.
  bool lacks_directory_of(const TopicPartition& partition, const Uuid& directory_id) const;
  // Returns the log. If there is none, creates it in the directory with `directory_id`, or else in the one
  // with the fewest partitions; a cordoned directory is used only if there is no other. `is_new` false means
  // that the partition had a log before, which may be in an offline directory: while any directory is
  // offline, this fails with kDirectoryOffline and creates no second, empty log.
  StorageResult<std::shared_ptr<Log>> get_or_create(const TopicPartition& partition, const Uuid& topic_id,
                                                    std::shared_ptr<const LogConfig> config,
                                                    const Uuid& directory_id = {}, bool is_new = true);
  // Renames the directory to -delete and drops the log; the files are deleted after file.delete.delay.ms. The
  // new name is durable after LogDirectories::sync_removals, which one call can do for many removals.
  StorageResult<void> remove(const TopicPartition& partition);
  std::vector<std::shared_ptr<Log>> logs() const { return table_.logs(); }
  std::size_t size() const { return table_.size(); }

  // The id of the directory that holds the partition; nullopt if it is not here.
  std::optional<Uuid> directory_of(const TopicPartition& partition) const;
  StrayPartitions::Sum strays() const { return strays_.measure(files_); }
  const std::vector<std::string>& directories() const { return config_.directories; }
  const std::string& metadata_directory() const { return config_.metadata_directory; }
  // The directory id from its meta.properties; known after open_directories().
  Uuid metadata_directory_id() const;

  IoResult<DiskSpace> disk_space(const std::string& directory) const { return files_.disk_space(directory); }
  // See ReservedFileSystem::make_room.
  void make_room(const std::string& directory) const { files_.make_room(directory); }

  // `listener` is called when a check has found a log damaged. Its thread may hold a mutex of that log.
  void set_on_damage(std::function<void(const TopicPartition&)> listener) {
    environment_.on_damage = std::move(listener);
  }
  // See LogEnvironment::remote. Set it before load().
  void set_remote_tier(RemoteTier* tier) { environment_.remote = tier; }
  // See LogEnvironment::on_change. Set it before load().
  void set_on_change(std::function<void(const TopicPartition&)> listener) {
    environment_.on_change = std::move(listener);
  }

  // --- moves between the directories ---

  // Where to create the partition if it comes to this broker later.
  void prefer_directory(const TopicPartition& partition, const std::string& path);
  // Makes an empty copy of the log in the directory `path`: a future replica, in Kafka's terms. Ends a move
  // to another directory. Returns false if the log is in that directory already.
  StorageResult<bool> begin_move(const TopicPartition& partition, const std::string& path);
  struct Move {
    std::shared_ptr<Log> log;
    std::shared_ptr<Log> copy;
    Uuid from, to;  // ids of the directories
  };
  std::optional<Move> move_of(const TopicPartition& partition) const;
  std::vector<TopicPartition> moving() const { return table_.moving(); }
  // Completes the copy and continues with it (log_move.h). The old files are deleted after
  // file.delete.delay.ms.
  StorageResult<void> finish_move(const TopicPartition& partition);
  void cancel_move(const TopicPartition& partition);

  // Periodic work. A failure is logged and takes the directory offline.
  void flush_due_logs();              // log.flush.scheduler.interval.ms
  void checkpoint_recovery_points();  // every 60 s, with the journals and inventories
  // The same for one log that was flushed, so that no recovery starts below `offset`. Without a journal, it
  // syncs no other log.
  void checkpoint_recovery_point(Log& log, std::int64_t offset);
  void checkpoint_high_watermarks() { checkpoints_.store_high_watermarks(); }  // every 5 s
  void enforce_retention();     // log.retention.check.interval.ms
  void delete_pending_files();  // every second or so
  void check_logs();            // every second; see LogChecker
  // Every second. In a full directory, it applies retention and deletes files without their delay.
  void keep_reserves();
  void expire_producers();  // producer.id.expiration.check.interval.ms
  // Applies from the next check on.
  void set_producer_expiration_ms(std::int64_t ms) { environment_.producer_expiration_ms = ms; }

  // Stops cleanly, in Kafka's order. If load() did not complete, only releases the locks. Writes the clean
  // shutdown file, with `broker_epoch`, to directories that are online and completely loaded. Releases all
  // locks unless `keep_locks`: then the owner of the metadata log closes it first and calls
  // LogDirectories::release_locks itself.
  void shutdown(std::int64_t broker_epoch, bool keep_locks = false);

  // For a log that the manager does not own: the controller's metadata log.
  LogEnvironment& environment() { return environment_; }

 private:
  using Role = LogTable::Role;
  struct Loading;
  bool prepare_directory(LogDirectory& directory, Loading& loading);
  void restore_folders(Loading& loading, const LoadPlan& plan);
  void load_partition(const Loading& loading, std::size_t job, const LoadPlan& plan);
  // Opens the log in the folder `name`, and completes it from the journal unless it is a future replica.
  StorageResult<std::shared_ptr<Log>> open_and_replay(LogDirectory& directory,
                                                      const TopicPartition& partition,
                                                      const std::string& name,
                                                      std::shared_ptr<const LogConfig> config,
                                                      const LogOpenOptions& options);
  StorageResult<void> flush_for_journal(const LogDirectory& directory, const TopicPartition& partition) const;
  void checkpoint_journals(bool only_large);
  void take_up_moves(const LoadPlan& plan);
  void drop_future(const TopicPartition& partition) REQUIRES(creation_);
  // For a new folder whose log could not be opened.
  void give_up_folder(const LogDirectory& directory, const TopicPartition& partition,
                      const std::string& folder) REQUIRES(creation_);
  void clear_unloaded();
  StorageResult<void> set_aside_unloaded(const TopicPartition& partition, const LogTable::Unloaded& stray)
      REQUIRES(creation_);
  // `log` is null if the partition's folder is not loaded.
  StorageResult<void> set_aside(LogDirectory& directory, const TopicPartition& partition, Log* log)
      REQUIRES(creation_);
  // Retries to load an unloaded partition. Returns null if its folder is not to be loaded, such as that of a
  // deleted topic of the same name; the folder is renamed then.
  StorageResult<std::shared_ptr<Log>> load_again(const TopicPartition& partition, const Uuid& topic_id,
                                                 std::shared_ptr<const LogConfig> config) REQUIRES(creation_);
  StorageResult<void> remove_unloaded(const TopicPartition& partition) REQUIRES(creation_);
  std::string free_name(const std::string& partition, std::string_view suffix) REQUIRES(creation_);

  mutable ReservedFileSystem files_;
  const Clock& clock_;
  Random& random_;
  LogManagerConfig config_;
  FileCache descriptors_;
  PendingDeletions deletions_;
  StrayPartitions strays_;
  LogChecker checker_{clock_, config_.check};
  LogEnvironment environment_;

  LogDirectories log_dirs_{files_, table_};  // only keeps the reference while it is constructed
  LogTable table_;  // destroyed first: its logs refer to the directories and their journals
  LogCheckpoints checkpoints_{files_, log_dirs_, table_, config_.sync_all_from};
  bool loaded_ = false;              // fixed after load
  bool has_used_directory_ = false;  // from an earlier run; fixed after load
  Mutex creation_;                   // one creation or removal at a time
  std::unordered_map<TopicPartition, LogDirectory*> preferred_ GUARDED_BY(creation_);
};

}  // namespace barnabas::storage
