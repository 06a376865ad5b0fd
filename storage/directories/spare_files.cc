#include "storage/directories/spare_files.h"

#include <algorithm>
#include <vector>

#include "storage/log/segment.h"
#include "storage/recovery/stored_logs.h"

namespace barnabas::storage {
namespace {

// A look-up behind the remaining entries reads at most 2,048 more intervals of the index.
constexpr std::int64_t kCutIndexBytes = 16 << 10;

struct SpareIndexes {
  std::vector<std::string> of_active, of_closed;
};

std::vector<DirectoryEntry> sorted_entries(FileSystem& files, const std::string& directory) {
  auto entries = files.list(directory).value_or(std::vector<DirectoryEntry>());
  std::ranges::sort(entries, {}, &DirectoryEntry::name);
  return entries;
}

void clear_partition(FileSystem& files, const std::string& directory, SpareIndexes& indexes) {
  std::string stem;
  for (const DirectoryEntry& entry : sorted_entries(files, directory)) {
    if (!offset_of_name(entry.name)) continue;
    const std::string path = join_path(directory, entry.name);
    if (path.ends_with(".deleted") && !path.ends_with(".checkpoint.deleted")) (void)files.remove_file(path);
    if (!path.ends_with(".log")) continue;
    if (!stem.empty()) indexes.of_closed.push_back(stem + ".index");
    stem = path.substr(0, path.rfind('.'));
  }
  if (!stem.empty())
    indexes.of_active.insert(indexes.of_active.end(), {stem + ".index", stem + ".timeindex"});
}

}  // namespace

void remove_spare_files(FileSystem& files, const std::string& directory, std::int64_t bytes) {
  SpareIndexes indexes;
  for (const DirectoryEntry& entry : sorted_entries(files, directory)) {
    const std::string path = join_path(directory, entry.name);
    if (entry.is_directory && is_deleted_partition(entry.name))
      (void)remove_tree(files, path);
    else if (entry.is_directory && partition_of_directory(entry.name) && !is_foreign_folder(files, path))
      clear_partition(files, path, indexes);
  }
  const auto has_enough = [&] {
    return files.disk_space(directory).value_or(DiskSpace()).usable_bytes >= bytes;
  };
  for (const std::string& path : indexes.of_active) {
    if (has_enough()) return;
    (void)files.remove_file(path);
  }
  for (const std::string& path : indexes.of_closed) {
    if (has_enough()) return;
    if (const auto file = files.open(path, OpenMode::kReadWrite))
      if (const auto size = (*file)->size())
        (void)(*file)->truncate(std::max<std::int64_t>(*size - kCutIndexBytes, 0));
  }
}

}  // namespace barnabas::storage
