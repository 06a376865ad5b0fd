// The interface for all file access of the storage layer. The broker uses the POSIX implementation. Tests use
// simulated files (storage/simulation/simulated_file_system.h), which lose unsynced data in a crash and can
// fail at any operation.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace barnabas::storage {

// A failed file operation: errno, and a text with the operation and the path.
struct IoError {
  int code = 0;
  std::string what;

  bool is_not_found() const;
  // The disk or the quota is full. Existing data is intact, and later attempts may succeed.
  bool is_no_space() const;
  // The process has no free file descriptor. Nothing was changed, and later attempts may succeed.
  bool is_too_many_files() const;
  // One of the errors with which shared folders refuse to rename or remove something that is open.
  bool may_be_in_use() const;
  std::string to_string() const;
};

template <class T>
using IoResult = Result<T, IoError>;

// An open file, closed when the last owner releases it. Any thread may read. The caller serializes writes,
// truncation and syncs.
class File {
 public:
  virtual ~File() = default;
  // The descriptor for sendfile and pread, or -1 if this file has none (simulated).
  virtual int descriptor() const = 0;
  // Whether sendfile can read from the descriptor.
  virtual bool can_be_sent() const { return false; }
  // Reads into `into` from `position`. Returns fewer bytes only at the end of the file.
  virtual IoResult<std::size_t> read_at(std::int64_t position, std::span<std::uint8_t> into) = 0;
  // Writes all pieces one after the other from `position`. After an error any part of them may have been
  // written.
  virtual IoResult<void> write_at(std::int64_t position, std::span<const ByteView> pieces) = 0;
  virtual IoResult<void> truncate(std::int64_t size) = 0;
  // Make content and all metadata (fsync) or content and size (fdatasync) durable.
  virtual IoResult<void> sync() = 0;
  virtual IoResult<void> sync_data() = 0;
  // Hint to start writing these bytes to the disk, so that a later sync takes less time.
  virtual void begin_sync(std::int64_t /*position*/, std::int64_t /*length*/) {}
  virtual IoResult<std::int64_t> size() = 0;
  // Makes the first `bytes` occupy the disk, and extends the file with zeros if it is shorter.
  virtual IoResult<void> allocate(std::int64_t bytes);

  IoResult<void> write_at(std::int64_t position, ByteView bytes) {
    return write_at(position, std::span<const ByteView>(&bytes, 1));
  }
};

// Holds a lock until it is destroyed.
class FileLock {
 public:
  virtual ~FileLock() = default;
};

enum class OpenMode : std::uint8_t {
  kRead,       // must exist
  kReadWrite,  // must exist
  kCreate,     // read and write, created if missing
  kTruncate,   // read and write, created or emptied
};

struct DirectoryEntry {
  std::string name;
  bool is_directory = false;
};

struct FileInfo {
  std::int64_t size = 0;
  std::int64_t modified_ms = 0;  // milliseconds since 1970
  bool is_directory = false;
  bool is_read_only = false;   // see FileSystem::make_read_only
  std::uint64_t identity = 0;  // stays with the file, also after a rename; a copy has another one
};

struct DiskSpace {
  std::int64_t total_bytes = 0;
  std::int64_t usable_bytes = 0;
};

// Any thread.
class FileSystem {
 public:
  virtual ~FileSystem() = default;
  virtual IoResult<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual IoResult<FileInfo> info(const std::string& path) = 0;
  // In no particular order, without "." and "..".
  virtual IoResult<std::vector<DirectoryEntry>> list(const std::string& directory) = 0;
  virtual IoResult<void> make_directory(const std::string& path) = 0;                 // EEXIST if it exists
  virtual IoResult<void> rename(const std::string& from, const std::string& to) = 0;  // replaces a file
  virtual IoResult<void> remove_file(const std::string& path) = 0;
  virtual IoResult<void> remove_directory(const std::string& path) = 0;  // must be empty
  // Makes the creation, renaming and removal of files in `directory` durable.
  virtual IoResult<void> sync_directory(const std::string& directory) = 0;
  // Makes everything in the file system that contains `path` durable (syncfs), unless it is shared.
  virtual IoResult<void> sync_all(const std::string& path) = 0;
  // Whether `path` may be in a folder of another machine, such as the host of a container. There, close a
  // file before you rename, replace or remove it. storage/README.md lists the differences.
  virtual bool is_shared(const std::string& path) = 0;
  // Takes an exclusive lock on the whole file, which is created if missing. Other processes respect the lock,
  // Apache Kafka's too. EAGAIN if another process holds it.
  virtual IoResult<std::unique_ptr<FileLock>> lock(const std::string& path) = 0;
  virtual IoResult<DiskSpace> disk_space(const std::string& path) = 0;
  // Sets mode 0400: only the owner can read the file, and writing is not allowed. Files that are already open
  // are not affected. This and the next call do nothing where the mount fixes modes and owners.
  virtual IoResult<void> make_read_only(const std::string& path) = 0;
  virtual IoResult<void> set_modified_ms(const std::string& path, std::int64_t modified_ms) = 0;
};

// Helpers that work with every implementation.
IoResult<Buffer> read_whole(File& file);
IoResult<Buffer> read_file(FileSystem& files, const std::string& path);
// Replaces the file's content durably: after a crash the file has either the old or the new content. Writes
// and syncs a temporary file in the same directory, renames it and syncs the directory.
IoResult<void> replace_file(FileSystem& files, const std::string& path, ByteView content);
// Like replace_file, for a file that never changes afterwards: makes it read-only, as Kafka does with
// snapshots.
IoResult<void> write_final_file(FileSystem& files, const std::string& path, ByteView content);
// Like replace_file without the syncs: the content is complete after a kill, but after a power loss only if
// sync_all was called before.
IoResult<void> exchange_file(FileSystem& files, const std::string& path, ByteView content);
// Creates the directory and its missing parents durably. Succeeds if the directory exists.
IoResult<void> make_directories(FileSystem& files, const std::string& path);
// Removes the directory and everything in it. Succeeds if it does not exist.
IoResult<void> remove_tree(FileSystem& files, const std::string& directory);
// Whether a full disk has space again: tries to write 1 MiB to a temporary file at `path`. A write also
// respects quotas. A broken disk does not count as full, so that the next real write finds the failure.
bool has_space(FileSystem& files, const std::string& path);
bool exists(FileSystem& files, const std::string& path);
// join_path("a", "b") is "a/b"; parent_path("a/b") is "a".
std::string join_path(std::string_view directory, std::string_view name);
std::string parent_path(std::string_view path);

}  // namespace barnabas::storage
