// The files of a segment, and their names.
#pragma once

#include <array>
#include <atomic>
#include <optional>

#include "common/function_ref.h"
#include "storage/files/file_cache.h"

namespace barnabas::storage {

// Returns "00000000000000000042" for 42.
std::string offset_name(std::int64_t offset);
// Returns the offset that a file name begins with (20 digits); nullopt if there is none.
std::optional<std::int64_t> offset_of_name(std::string_view name);
// The same if exactly `extension` follows the digits.
std::optional<std::int64_t> offset_of_file(std::string_view name, std::string_view extension);
std::string file_name(std::int64_t offset, std::string_view extension);
std::string snapshot_path(const std::string& directory, std::int64_t offset);

// Stands for the mutex of any segment in annotations, like the names in log_locks.h.
extern Mutex segment_mutex;

// Opens, syncs, renames and removes the files. They are opened on demand, and the FileCache may close them
// between two uses. Thread-safe; owned by a Segment.
class SegmentFiles {
 public:
  enum Kind : std::uint8_t { kLog, kOffsets, kTimes, kTransactions };

  // `suffix`: the end of the names, after the extension; a string literal.
  SegmentFiles(FileSystem& system, FileCache& cache, std::shared_ptr<const std::string> directory,
               std::int64_t base_offset, std::string_view suffix)
      : system_(system),
        base_offset_(base_offset),
        open_{CachedFile(cache), CachedFile(cache), CachedFile(cache), CachedFile(cache)},
        directory_(std::move(directory)),
        suffix_(suffix) {}

  // Guards the names, and the indexes of the segment, so that no file is renamed during a look-up.
  Mutex& mutex() const BARNABAS_LOCK_ATTRIBUTE(lock_returned(segment_mutex)) { return mutex_; }
  FileSystem& system() const { return system_; }
  std::string path(std::string_view extension) const;
  std::string path_locked(Kind kind) const REQUIRES(segment_mutex) {
    return path_with(kExtensions[kind], suffix_);
  }
  void set_directory(std::shared_ptr<const std::string> directory);

  IoResult<std::shared_ptr<File>> open(Kind kind, OpenMode mode = OpenMode::kReadWrite)
      REQUIRES(segment_mutex);
  IoResult<std::shared_ptr<File>> log();  // must exist
  std::shared_ptr<File> log_if_open() { return open_[kLog].get(); }
  IoResult<std::shared_ptr<File>> create_log() { return open_[kLog].open(path(".log"), OpenMode::kTruncate); }
  // Begins an empty .log file. Renames the old one to `path` first, unless that is empty. Calls `on_emptied`
  // before a reader can get the new one.
  IoResult<void> replace_log(const std::string& path, FunctionRef<void()> on_emptied);
  void close();

  // When the .log file was last written.
  IoResult<std::int64_t> modified_ms() const;
  IoResult<void> set_modified_ms(std::int64_t ms) { return system_.set_modified_ms(path(".log"), ms); }
  // These run without the mutex, so that look-ups do not wait for the disk.
  IoResult<void> sync_log();
  IoResult<void> sync_index(Kind kind);
  IoResult<void> sync_indexes();

  // Replaces the suffix of all files with `suffix`, the .log file first. Returns their new paths.
  IoResult<std::vector<std::string>> change_suffix(std::string_view suffix);
  // Renames all files to end with ".deleted". Returns their new paths. On a full disk, it may remove them.
  IoResult<std::vector<std::string>> mark_deleted();
  IoResult<void> remove();
  bool are_deleted() const { return deleted_.load(std::memory_order_acquire); }
  void forget_deletion() { deleted_.store(false, std::memory_order_release); }

 private:
  static constexpr std::array<std::string_view, 4> kExtensions{".log", ".index", ".timeindex", ".txnindex"};

  std::string path_with(std::string_view extension, std::string_view suffix) const REQUIRES(segment_mutex);
  IoResult<std::vector<std::string>> rename(std::string_view suffix) REQUIRES(segment_mutex);
  IoResult<void> remove_with(std::string_view suffix) REQUIRES(segment_mutex);

  FileSystem& system_;
  const std::int64_t base_offset_;
  std::array<CachedFile, 4> open_;  // by Kind
  std::atomic<bool> deleted_{false};
  mutable Mutex mutex_;
  std::shared_ptr<const std::string> directory_ GUARDED_BY(segment_mutex);
  std::string_view suffix_ GUARDED_BY(segment_mutex);
};

}  // namespace barnabas::storage
