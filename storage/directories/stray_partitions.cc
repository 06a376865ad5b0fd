#include "storage/directories/stray_partitions.h"

#include <utility>

namespace barnabas::storage {

void StrayPartitions::add(std::string directory) {
  const MutexLock lock(mutex_);
  directories_.push_back(std::move(directory));
}

StrayPartitions::Sum StrayPartitions::measure(FileSystem& files) const {
  std::vector<std::string> directories;
  {
    const MutexLock lock(mutex_);
    directories = directories_;
  }
  Sum sum;
  for (const std::string& directory : directories) {
    const auto entries = files.list(directory);
    if (!entries) continue;
    ++sum.partitions;
    for (const DirectoryEntry& entry : *entries)
      if (const auto info = files.info(join_path(directory, entry.name))) sum.bytes += info->size;
  }
  return sum;
}

}  // namespace barnabas::storage
