// The log directories of a node: their identities, and which of them are offline, full or cordoned.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/directories/log_table.h"
#include "storage/directories/reserved_file_system.h"

namespace barnabas::storage {

struct DirectoryDescription {
  struct Partition {
    TopicPartition partition;
    std::int64_t size_bytes = 0;
    // As Kafka counts it: high watermark minus log end, at least 0. For a future replica, what is left to
    // copy.
    std::int64_t offset_lag = 0;
    bool is_future = false;  // a copy that will replace the replica in another directory
  };
  std::string path;
  Uuid id;
  bool online = true;
  bool cordoned = false;
  std::int64_t total_bytes = -1;
  std::int64_t usable_bytes = -1;
  std::vector<Partition> partitions;
};

// Owned by the LogManager. Thread-safe once the directories are added and their identities are settled.
class LogDirectories {
 public:
  LogDirectories(ReservedFileSystem& files, const LogTable& table) : files_(files), table_(table) {}

  LogDirectory& add(const std::string& path) {
    return *directories_.emplace_back(std::make_unique<LogDirectory>(files_, path));
  }
  StorageResult<void> settle_identities(const std::string& cluster_id, std::int32_t node_id, Random& random);
  const std::string& cluster_id() const { return cluster_id_; }
  // The broker epoch of the last stop, if it was clean and all directories have the same epoch; otherwise
  // nullopt.
  std::optional<std::int64_t> previous_broker_epoch() const;
  void release_locks();

  const std::vector<std::unique_ptr<LogDirectory>>& all() const { return directories_; }
  LogDirectory* find(const std::string& path) const;
  // The directory with this id if it is online, and otherwise the best one for a new log. Blocks.
  LogDirectory* choose(const Uuid& directory_id) const;
  struct DirectoryState {
    bool online = false;
    bool cordoned = false;
  };
  // Nullopt if no directory for partitions has this path.
  std::optional<DirectoryState> state_of(const std::string& path) const;
  std::vector<DirectoryDescription> describe() const;
  // The size of the removed partitions whose folders are still in this directory. Blocks.
  std::int64_t bytes_of_removed(const std::string& path) const;
  std::vector<Uuid> online_ids() const;
  std::vector<std::string> offline_paths() const;
  // cordoned.log.dirs: these paths take no new partitions from now on, all others do.
  void set_cordoned(const std::vector<std::string>& paths);
  // True if some directory for partitions is online and not cordoned.
  bool takes_new_partitions() const;
  // Makes the new names of removed partitions durable.
  void sync_removals();

  // --- failures ---

  // Returns whether `done` is an error. Any error but kNoSpace takes the directory offline.
  bool failed(LogDirectory& directory, const StorageResult<void>& done);
  // Takes the directory and its logs offline.
  void set_offline(const std::string& directory, const std::string& reason);
  // `listener` is called after a directory went offline, on the thread that had the error. That thread may
  // hold a mutex of a log, so the listener must hand its work to another thread. Logs of the directory return
  // kDirectoryOffline from then on.
  void set_on_offline(std::function<void(const Uuid& directory_id, const std::string& path)> listener);
  void set_full(LogDirectory& directory);
  // `listener` is called when a write finds a directory full, under the same conditions. Writes to it are
  // still tried.
  void set_on_full(std::function<void()> listener) { on_full_ = std::move(listener); }
  // Returns the ids of the directories that are still full, and sets LogFolder::lacks_space(). Blocks.
  std::vector<Uuid> check_space();

 private:
  ReservedFileSystem& files_;
  const LogTable& table_;
  std::vector<std::unique_ptr<LogDirectory>> directories_;
  std::string cluster_id_;
  std::function<void(const Uuid&, const std::string&)> on_offline_;
  std::function<void()> on_full_;
};

}  // namespace barnabas::storage
