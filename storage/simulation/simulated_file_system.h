// An in-memory file system that simulates failures: crashes lose unsynced data, writes are torn, the disk
// fills up, and any operation can be the last one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "common/random.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

// How much unsynced data a crash leaves.
enum class CrashLoss : std::uint8_t {
  kNothing,      // kill -9: the page cache survives
  kAllUnsynced,  // the worst power loss: all unsynced content and names are lost
  kRandom,     // random: a prefix of each file's unsynced bytes, possibly with zeros; each name change or not
  kJournaled,  // bytes as in kRandom; name changes survive in order up to some point, as in a journal
};

// How a folder differs from ext4. On all shared ones, sync_all() makes nothing durable.
enum class Folder : std::uint8_t {
  kLocal,
  // Windows through WSL, Docker Desktop or SMB: a directory with an open file is not renamed, and an open
  // file is not replaced. A file that was renamed or removed while it was open has no size and cannot be cut.
  kWindows,
  kVirtualBox,  // as kWindows, and an open file is neither renamed nor removed
  kNfs,         // a directory is not empty while one of its removed files is open
};

// Thread-safe (one mutex). Durability follows POSIX as ext4 implements it: sync and sync_data make a file's
// bytes durable. New names, renames and removals are durable after a sync of the directory. After a crash, a
// renamed file in an unsynced directory has either its old or its new name.
class SimulatedFileSystem final : public FileSystem {
 public:
  explicit SimulatedFileSystem(std::uint64_t seed = 1);
  ~SimulatedFileSystem() override;

  // --- faults ---
  // The number of modifying operations so far, counted from 1; reads do not count.
  std::uint64_t operations() const;
  // Operation `number` and all after it fail with EIO; a write does a random part of its work first.
  void stop_at(std::uint64_t number);
  // Operation `number` alone fails with `code` (EIO, ENOSPC); a write does a random part of its work first.
  void fail_at(std::uint64_t number, int code);
  // Reads of paths that contain `part` fail with EIO. An empty `part` ends this.
  void fail_reads_of(std::string part);
  // Calls `then` once, before the next read of a path that contains `part`. Simulates the work of another
  // thread.
  void before_next_read_of(std::string part, std::function<void()> then);
  // The capacity of all files together, in bytes. A write beyond it fills the remaining space and fails with
  // ENOSPC.
  void set_capacity(std::int64_t bytes);
  void set_folder(Folder folder);
  // From now on, a new file gets an identity, and a write sets the file's time by `wall_ms`.
  void stamp_files(std::function<std::int64_t()> wall_ms);
  // Simulates a stop and restart of the machine: open files fail with EIO, locks are released, faults are
  // cleared.
  void crash(CrashLoss loss);
  // Receives every open, name change and sync as text, for tests that check their order. Off by default.
  void set_trace(std::function<void(const std::string&)> trace);

  // Direct access for tests.
  std::optional<Buffer> content(const std::string& path) const;
  void put(const std::string& path, ByteView content);  // immediately durable, with its directories
  std::vector<std::string> paths() const;               // of all files

  IoResult<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  IoResult<FileInfo> info(const std::string& path) override;
  IoResult<std::vector<DirectoryEntry>> list(const std::string& directory) override;
  IoResult<void> make_directory(const std::string& path) override;
  IoResult<void> rename(const std::string& from, const std::string& to) override;
  IoResult<void> remove_file(const std::string& path) override;
  IoResult<void> remove_directory(const std::string& path) override;
  IoResult<void> sync_directory(const std::string& directory) override;
  IoResult<void> sync_all(const std::string& path) override;
  bool is_shared(const std::string& path) override;
  IoResult<std::unique_ptr<FileLock>> lock(const std::string& path) override;
  IoResult<DiskSpace> disk_space(const std::string& path) override;
  IoResult<void> make_read_only(const std::string& path) override;
  IoResult<void> set_modified_ms(const std::string& path, std::int64_t modified_ms) override;

 private:
  friend class SimulatedFile;
  friend class SimulatedLock;
  struct Node;
  using Names = std::map<std::string, std::shared_ptr<Node>>;

  void come_before_read_of(const std::string& path);
  // Counts the operation and returns null if it may proceed.
  std::optional<IoError> step(const std::string& what, const std::string& path) REQUIRES(mutex_);
  std::optional<IoError> write(Node& node, const std::string& path, std::int64_t position,
                               std::span<const ByteView> pieces) REQUIRES(mutex_);
  std::shared_ptr<Node> new_file() REQUIRES(mutex_);
  std::int64_t used_bytes() const REQUIRES(mutex_);
  bool is_of_windows() const REQUIRES(mutex_) {
    return folder_ == Folder::kWindows || folder_ == Folder::kVirtualBox;
  }
  bool is_open(const std::string& path) const REQUIRES(mutex_);
  void lose(Node& node, CrashLoss loss) REQUIRES(mutex_);
  Names surviving_names(CrashLoss loss) REQUIRES(mutex_);
  Names journaled_names() REQUIRES(mutex_);
  void note_name(std::string from, std::string to, std::shared_ptr<Node> node) REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::unique_ptr<Random> random_ GUARDED_BY(mutex_);
  Names names_ GUARDED_BY(mutex_);    // the current names, including directories
  Names durable_ GUARDED_BY(mutex_);  // the durable names
  // A name change that is not durable yet: creation (no `from`), removal (no `to`) or rename.
  struct NameChange {
    std::string from, to;
    std::shared_ptr<Node> node;
  };
  std::vector<NameChange> changes_ GUARDED_BY(mutex_);  // in their order
  std::map<std::string, int> locks_ GUARDED_BY(mutex_);
  std::uint64_t operations_ GUARDED_BY(mutex_) = 0;
  std::uint64_t stop_at_ GUARDED_BY(mutex_) = 0;
  std::map<std::uint64_t, int> failures_ GUARDED_BY(mutex_);
  std::string unreadable_ GUARDED_BY(mutex_);
  std::string awaited_read_ GUARDED_BY(mutex_);  // part of the path; then_ is empty if no read is awaited
  std::function<void()> then_ GUARDED_BY(mutex_);
  std::int64_t capacity_ GUARDED_BY(mutex_) = INT64_MAX;
  std::function<std::int64_t()> wall_ms_ GUARDED_BY(mutex_);
  Folder folder_ GUARDED_BY(mutex_) = Folder::kLocal;
  std::multimap<std::string, std::shared_ptr<Node>> removed_open_ GUARDED_BY(mutex_);  // by directory
  // Increased by every crash; files opened in an earlier epoch fail.
  std::uint64_t epoch_ GUARDED_BY(mutex_) = 0;
  std::function<void(const std::string&)> trace_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::storage
