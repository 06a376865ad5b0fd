// Renamed files and directories that are deleted after file.delete.delay.ms.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

// Any thread.
class PendingDeletions {
 public:
  void add_file(std::string path, std::int64_t due_ms) { add(std::move(path), due_ms, false); }
  void add_directory(std::string path, std::int64_t due_ms) { add(std::move(path), due_ms, true); }
  // Updates the paths of files below `from` after their directory was renamed.
  void directory_renamed(const std::string& from, const std::string& to);
  // Makes everything below `directory` due now.
  void hasten(const std::string& directory);
  // Deletes everything that is due at `now_ms` (monotonic) and ignores what no longer exists. Returns how
  // many were deleted. What may be in use is tried again, at growing intervals.
  std::size_t run(FileSystem& files, std::int64_t now_ms);
  std::size_t size() const;

 private:
  struct Item {
    std::string path;
    std::int64_t due_ms;
    bool is_directory;
    std::int64_t pause_ms = 1'000;  // before the next attempt
  };
  void add(std::string path, std::int64_t due_ms, bool is_directory);

  mutable Mutex mutex_;
  std::vector<Item> items_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::storage
