// Makes a recovery read the disk instead of the page cache.
#pragma once

#include <cstdint>
#include <string>

#include "storage/files/file_system.h"

namespace barnabas::storage {

// After a failed write-back, Linux keeps the pages as clean ones. Until the next boot, the log then looks
// whole, and the journal would not restore it. This drops the clean pages of a partition's files, except
// those of segments below the recovery point. Skips files that fail.
void drop_cached_pages(FileSystem& files, const std::string& folder, std::int64_t recovery_point);

}  // namespace barnabas::storage
