// The files in a log's folder.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "storage/log/log_folder.h"

namespace barnabas::storage {

// Reads the names once, and follows the changes that are made through it. Used by one thread, during a start
// or a truncation.
class FolderListing {
 public:
  explicit FolderListing(LogFolder& folder) : folder_(folder), directory_(folder.directory()) {}

  // Also removes the files that wait for their deletion.
  StorageResult<void> scan();
  // Takes the names from a caller that has read them.
  void assume(std::set<std::string> names);
  const std::set<std::string>& names() const { return names_; }
  const std::set<std::int64_t>& snapshots() const { return snapshots_; }
  std::string path_of(const std::string& name) const;

  void forget_snapshot(std::int64_t offset) { snapshots_.erase(offset); }
  StorageResult<void> remove(const std::string& name);
  StorageResult<void> rename(const std::string& from, const std::string& to);
  StorageResult<void> delete_snapshots();

 private:
  LogFolder& folder_;
  const std::string directory_;
  std::set<std::string> names_;       // plain files in the directory
  std::set<std::int64_t> snapshots_;  // offsets of producer snapshots
};

inline constexpr std::string_view kSnapshotSuffix = ".snapshot";

// Whether this is the name of a file that the log has given up.
bool awaits_deletion(const std::string& name);

}  // namespace barnabas::storage
