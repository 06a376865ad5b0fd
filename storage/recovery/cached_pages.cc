#include "storage/recovery/cached_pages.h"

#include <fcntl.h>

#include <algorithm>

#include "storage/log/segment_files.h"

namespace barnabas::storage {

void drop_cached_pages(FileSystem& files, const std::string& folder, std::int64_t recovery_point) {
  const auto entries = files.list(folder);
  if (!entries) return;
  std::int64_t first = 0;
  for (const DirectoryEntry& entry : *entries)
    if (const auto offset = offset_of_name(entry.name);
        offset && *offset <= recovery_point && entry.name.ends_with(".log"))
      first = std::max(first, *offset);
  for (const DirectoryEntry& entry : *entries) {
    if (entry.is_directory || offset_of_name(entry.name).value_or(first) < first) continue;
    if (const auto file = files.open(join_path(folder, entry.name), OpenMode::kRead);
        file && (*file)->descriptor() >= 0)
      (void)::posix_fadvise((*file)->descriptor(), 0, 0, POSIX_FADV_DONTNEED);
  }
}

}  // namespace barnabas::storage
