// Which log is in which directory.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "common/mutex.h"
#include "storage/directories/log_directory.h"
#include "storage/log/log.h"

namespace barnabas::storage {

// Also keeps LogDirectory::partition_count. Thread-safe; owned by the LogManager.
class LogTable {
 public:
  enum class Role : std::uint8_t { kCurrent, kFuture };
  struct Placed {
    std::shared_ptr<Log> log;
    LogDirectory* directory;
  };
  enum class Fate : std::uint8_t {
    kLoad,
    kSetAside,  // The metadata does not contain the replica, so its folder gets the suffix -stray.
    kDelete,    // The replica was removed, but its folder could not be renamed.
  };
  // Partitions whose directories exist but could not be loaded, with their entries in the checkpoints. Later
  // checkpoints must keep these entries: without them the next recovery would start at 0 and take the gap of
  // an old compaction for lost records.
  struct Unloaded {
    LogDirectory* directory;
    LogOpenOptions options;
    std::shared_ptr<const LogConfig> config;
    Fate fate;
  };
  // All that the table has about a partition at one moment.
  struct Entry {
    std::optional<Placed> current, future;
    std::optional<Unloaded> unloaded;
  };

  // The log of a partition, null if there is none here.
  std::shared_ptr<Log> find(const TopicPartition& partition) const;
  std::vector<std::shared_ptr<Log>> logs() const;
  std::size_t size() const;
  std::vector<TopicPartition> moving() const;
  // With future replicas.
  std::vector<std::shared_ptr<Log>> logs_in(const LogDirectory& directory) const;
  Entry entry_of(const TopicPartition& partition) const;
  std::vector<std::pair<TopicPartition, LogOpenOptions>> unloaded_in(const LogDirectory& directory) const;
  void set_offline_in(const LogDirectory& directory) const;

  // False if the partition has a log in this role already.
  bool add(const Placed& placed, Role role);
  // The removal of a future replica ends the move of its log.
  std::optional<Placed> take(const TopicPartition& partition, Role role);
  // The log takes the directory of its future replica. Without a log, that replica becomes the log.
  void complete_move(const TopicPartition& partition);
  // Only one folder of a partition is kept: the first one to load, unless a later one `replaces` it.
  void add_unloaded(const TopicPartition& partition, const Unloaded& unloaded, bool replaces);
  void set_fate(const TopicPartition& unloaded, Fate fate);
  void erase_unloaded(const TopicPartition& partition);
  void replace_unloaded(const Placed& placed);

 private:
  mutable SharedMutex mutex_;
  std::unordered_map<TopicPartition, Placed> logs_ GUARDED_BY(mutex_);
  std::unordered_map<TopicPartition, Placed> futures_ GUARDED_BY(mutex_);  // copies of logs that are moving
  std::unordered_map<TopicPartition, Unloaded> unloaded_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::storage
