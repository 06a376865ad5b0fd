// The folder of an open log.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "storage/files/storage_error.h"
#include "storage/log/log_environment.h"
#include "storage/log/log_locks.h"
#include "storage/log/log_types.h"

namespace barnabas::storage {

// Knows where the files are, whether they may be used, and what an I/O error means. Thread-safe; owned by a
// Log.
class LogFolder {
 public:
  LogFolder(const LogLocks& locks, LogEnvironment& environment, LogIdentity identity);

  LogEnvironment& environment() const { return environment_; }
  FileSystem& files() const { return environment_.files; }
  const TopicPartition& partition() const { return partition_; }
  Uuid topic_id() const;
  const Uuid& topic_id_locked() const REQUIRES(log_state) { return topic_id_; }
  // Writes the topic id if the log has none; kInconsistentTopicId if it has another.
  StorageResult<void> set_topic_id(const Uuid& topic_id);
  // Takes the id that a start has found, unless the log has one.
  void assume_topic_id(const Uuid& found) EXCLUDES(log_state);

  // --- the path ---

  std::string directory() const EXCLUDES(log_state);
  const std::shared_ptr<const std::string>& shared_directory() const REQUIRES(log_state) {
    return directory_;
  }
  void set_directory(std::shared_ptr<const std::string> path) REQUIRES(log_state) {
    directory_ = std::move(path);
  }
  // Call this when all segments have the new path.
  void note_rename() REQUIRES(log_swap) { ++renames_; }
  std::uint32_t renames() const { return renames_; }
  // Whether a file was not found because the directory has been renamed since renames() was `seen`: read
  // again. Waits for a rename that is under way.
  bool moved_since(std::uint32_t seen, const IoError& error) const EXCLUDES(log_swap);
  // The same for a missing file. Returns nullopt if it would have to wait longer than it may.
  std::optional<bool> try_moved_since(std::uint32_t seen, Waiting waiting) const EXCLUDES(log_swap);
  // A log is not compacted while it moves: the copy could have a record without the tombstone that followed.
  void set_moving(bool moving) { moving_.store(moving); }
  bool is_moving() const { return moving_.load(); }
  // Makes the folder again if it was removed.
  StorageResult<void> restore() REQUIRES(log_writer);

  // --- durability of names ---

  // Makes partition.metadata and the directory's file names durable, which creation does not sync.
  StorageResult<void> sync_metadata();
  StorageResult<void> sync_metadata_locked() REQUIRES(log_flusher);
  bool has_unsynced_metadata() const { return metadata_unsynced_.load(); }
  // True if a power loss could bring back segments that were removed.
  bool has_unsynced_names() const { return names_unsynced_.load(); }
  void note_new_metadata() { note_change(metadata_unsynced_); }
  void note_new_names() { note_change(names_unsynced_); }
  std::uint32_t changes() const { return changes_; }
  // Call this after a sync of the whole file system, with the value of changes() from before it.
  void note_synced(std::uint32_t changes) REQUIRES(log_flusher);
  // Call these after syncing the whole file system.
  void metadata_was_synced() { metadata_unsynced_.store(false); }
  void names_were_synced() { names_unsynced_.store(false); }

  // --- states and errors ---

  bool is_closed() const { return state_ != State::kOpen; }
  bool is_abandoned() const REQUIRES(log_flusher) { return state_ == State::kAbandoned; }
  void close() REQUIRES(log_writer, log_flusher) { state_ = State::kClosed; }
  void abandon() REQUIRES(log_writer, log_flusher) { state_ = State::kAbandoned; }
  // True after a failure that took the directory offline. All calls of the log except its accessors then
  // return kDirectoryOffline.
  bool is_offline() const { return offline_.load(std::memory_order_acquire); }
  void set_offline();
  // Whether the directory was full at the last LogDirectories::check_space. Does not prevent writes.
  bool lacks_space() const { return lacks_space_.load(std::memory_order_relaxed); }
  void set_lacks_space(bool lacks);
  StorageResult<void> check_open() const REQUIRES(log_writer);
  void report_change() const;
  // For a failed operation that left memory and disk as they were. Returns kNoSpace or kCorruptRecord, which
  // fail only the request; any other error takes the directory offline.
  std::unexpected<StorageError> io_failure(const IoError& error) const EXCLUDES(log_state);
  // For a failure after which memory and disk may differ: any error, even a full disk, takes the directory
  // offline.
  std::unexpected<StorageError> fatal_failure(const IoError& error) const EXCLUDES(log_state);
  // For a failed sync. It may be retried only if it did not start, for lack of a file descriptor or of the
  // log's folder; any other error takes the directory offline.
  std::unexpected<StorageError> sync_failure(const IoError& error) const EXCLUDES(log_state);
  // Handles an I/O error of a compaction. Returns kNoSpace, or kNotFound if the log's directory was renamed
  // meanwhile. Any other error takes the log directory offline.
  StorageError report_io_error(const IoError& error) const EXCLUDES(log_state);

 private:
  // The disk can be offline or full in each of these states.
  enum class State : std::uint8_t {
    kOpen,
    kClosed,     // takes no changes, but can still be flushed
    kAbandoned,  // the files are about to be removed, or belong to another log
  };

  void note_change(std::atomic<bool>& unsynced) {
    ++changes_;
    unsynced = true;
  }

  const LogLocks& locks_;
  LogEnvironment& environment_;
  const TopicPartition partition_;
  std::shared_ptr<const std::string> directory_ GUARDED_BY(log_state);
  Uuid topic_id_ GUARDED_BY(log_state);
  std::atomic<std::uint32_t> renames_{0};
  std::atomic<std::uint32_t> changes_{0};  // of metadata and names
  std::atomic<State> state_{State::kOpen};
  mutable std::atomic<bool> offline_{false};
  std::atomic<bool> lacks_space_{false};
  std::atomic<bool> moving_{false};
  std::atomic<bool> metadata_unsynced_{false};  // partition.metadata was written but not synced
  std::atomic<bool> names_unsynced_{false};     // files were created or renamed in the directory
};

}  // namespace barnabas::storage
