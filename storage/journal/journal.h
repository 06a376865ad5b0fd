// One file for the recent appends of all logs in a directory, so that one sync makes them all durable.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/function_ref.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "common/topic_partition.h"
#include "storage/files/file_system.h"
#include "storage/files/storage_error.h"
#include "storage/journal/journal_entry.h"

namespace barnabas::storage {

// The files barnabas.journal.NUMBER of one log directory; storage/README.md has the rules. Thread-safe, and
// owned by the LogManager. It locks `io_` before a log's flusher mutex, and after its writer mutex.
class Journal {
 public:
  using Done = std::move_only_function<void(const StorageResult<void>&)>;
  // Makes the log of a partition durable in its own files.
  using Flush = std::function<StorageResult<void>(const TopicPartition&)>;

  // Called on the thread that had the error. Either may be empty.
  struct Listeners {
    std::function<void(const std::string& directory)> on_full;
    std::function<void(const std::string& directory, const IoError& error)> on_io_error;
  };

  Journal(FileSystem& files, std::string directory, Flush flush, Listeners listeners = {})
      : files_(files),
        directory_(std::move(directory)),
        flush_(std::move(flush)),
        listeners_(std::move(listeners)) {}

  // Finds the files of the last run. Call it first. If `is_outdated`, it deletes them.
  StorageResult<void> open(bool is_outdated);
  // Passes the entries of the last run for this partition to `take`, in their order.
  StorageResult<void> replay(const TopicPartition& partition,
                             FunctionRef<StorageResult<void>(const JournalEntry&)> take);

  // The partitions whose entries of the last run begin at offset 0, with the ids of their topics.
  std::unordered_map<TopicPartition, Uuid> new_logs_of_last_run() const EXCLUDES(mutex_);

  // The next sync also makes the names of the directory's folders durable.
  void note_new_folder() { has_new_folder_ = true; }
  // Adds an entry in memory; `append_batches` supplies its batches. False if the journal is too large.
  bool add(const JournalEntry& entry, FunctionRef<void(Buffer&)> append_batches) EXCLUDES(mutex_);
  // Makes all entries that were added before the call durable, here or in their logs.
  StorageResult<void> sync() EXCLUDES(io_);
  // The same on the pool. Callers that arrive during a sync share the next one.
  void sync_later(Scheduler& pool, Done done) EXCLUDES(mutex_);

  bool has(const TopicPartition& partition) const EXCLUDES(mutex_);
  // Durably cancels the entries of a partition. Nothing may be added for it meanwhile.
  StorageResult<void> forget(const TopicPartition& partition);

  bool is_checkpoint_due() const EXCLUDES(mutex_);
  // Begins a new file, flushes the logs of the old ones and deletes these. Syncs go on meanwhile.
  StorageResult<void> checkpoint() EXCLUDES(io_);
  // Flushes all logs and deletes all files. Syncs wait meanwhile.
  StorageResult<void> clear() EXCLUDES(io_);

 private:
  using Names = std::unordered_set<TopicPartition>;
  struct Place {
    std::uint64_t file = 0;
    std::int64_t position = 0;
    std::int64_t end = 0;  // the offset after the entry's records
    std::int64_t from = 0;
    Uuid topic_id;
  };

  std::string path_of(std::uint64_t number) const;
  IoResult<void> read_file_of_last_run(std::uint64_t number) REQUIRES(io_);
  void run_syncs(Scheduler& pool);
  void take_pending() REQUIRES(io_, mutex_);
  StorageResult<void> write_taken() REQUIRES(io_);
  StorageResult<void> clear_locked() REQUIRES(io_);
  StorageResult<void> flush_logs(const Names& names) const;
  StorageResult<void> delete_old_files() REQUIRES(io_);
  struct Deletion {
    IoResult<void> done;
    bool is_of_sync = false;
  };
  Deletion delete_file(std::uint64_t number) const;
  std::unexpected<StorageError> failure(const IoError& error, bool is_of_sync = false) REQUIRES(io_);

  FileSystem& files_;
  const std::string directory_;
  const Flush flush_;
  const Listeners listeners_;

  std::atomic<bool> has_new_folder_ = false;
  Mutex checkpoint_ ACQUIRED_BEFORE(io_);  // one checkpoint at a time
  Mutex io_ ACQUIRED_BEFORE(mutex_);
  std::set<std::uint64_t> numbers_ GUARDED_BY(io_);  // of all files; those below `number_` are old
  std::uint64_t number_ GUARDED_BY(io_) = 0;
  std::shared_ptr<File> file_ GUARDED_BY(io_);  // null until its first write
  std::int64_t file_bytes_ GUARDED_BY(io_) = 0;
  Buffer taken_ GUARDED_BY(io_);  // entries that are being written, or that found no space
  bool has_failed_ GUARDED_BY(io_) = false;

  mutable Mutex mutex_;  // never held during I/O
  Buffer pending_ GUARDED_BY(mutex_);
  std::int64_t new_bytes_ GUARDED_BY(mutex_) = 0;  // added since the last checkpoint began
  bool is_blocked_ GUARDED_BY(mutex_) = false;     // the last write has failed
  // The partitions with entries since the last checkpoint began, and those in the old files.
  Names new_names_ GUARDED_BY(mutex_);
  Names old_names_ GUARDED_BY(mutex_);
  std::unordered_map<TopicPartition, std::vector<Place>> of_last_run_ GUARDED_BY(mutex_);
  std::vector<Done> waiting_ GUARDED_BY(mutex_);
  bool is_running_ GUARDED_BY(mutex_) = false;  // run_syncs()
};

}  // namespace barnabas::storage
