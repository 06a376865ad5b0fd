// Notices file calls that take long.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <optional>

#include "storage/files/file_system.h"

namespace barnabas::node {

// A file call may sync a whole segment, so it gets more time than a probe.
inline constexpr int kHungFileCallSeconds = 30;

// Passes all calls to another file system, and times those that read or change files. That takes no lock.
// Thread-safe; must outlive the last call of its files.
class TimedFileSystem final : public storage::FileSystem {
  template <class T>
  using Io = storage::IoResult<T>;
  using Path = const std::string&;

 public:
  using Time = std::chrono::steady_clock::time_point;
  explicit TimedFileSystem(FileSystem& files) : files_(files) {}

  // When the oldest running call began.
  std::optional<Time> oldest_call() const;
  // Whether a call has run for kHungFileCallSeconds.
  bool hangs() const;
  // Writes a byte to a file in the directory, and removes it. Returns the time without the removal. Errors do
  // not matter here, because the logs find full and failed disks.
  std::chrono::milliseconds probe(Path directory, bool syncs);
  // Whether a slow call is running, or has ended since the last question.
  bool take_slow_call();

  Io<std::shared_ptr<storage::File>> open(Path path, storage::OpenMode mode) override;
  Io<void> make_directory(Path path) override;
  Io<void> rename(Path from, Path to) override;
  Io<void> remove_file(Path path) override;
  Io<void> sync_directory(Path path) override;

  Io<storage::FileInfo> info(Path path) override { return files_.info(path); }
  Io<std::vector<storage::DirectoryEntry>> list(Path path) override { return files_.list(path); }
  Io<void> remove_directory(Path path) override { return files_.remove_directory(path); }
  // It also waits for the files of other programs, so its time says little.
  Io<void> sync_all(Path path) override { return files_.sync_all(path); }
  bool is_shared(Path path) override { return files_.is_shared(path); }
  Io<std::unique_ptr<storage::FileLock>> lock(Path path) override { return files_.lock(path); }
  Io<storage::DiskSpace> disk_space(Path path) override { return files_.disk_space(path); }
  Io<void> make_read_only(Path path) override { return files_.make_read_only(path); }
  Io<void> set_modified_ms(Path path, std::int64_t ms) override { return files_.set_modified_ms(path, ms); }

 private:
  class Call;
  class TimedFile;
  struct Slot {
    std::atomic<Time> began{Time::max()};
    std::array<char, 56> rest_of_cache_line{};
  };

  FileSystem& files_;
  std::array<Slot, 61> slots_;  // for running calls; further ones count only when they end
  std::atomic<bool> had_slow_call_ = false;
};

}  // namespace barnabas::node
