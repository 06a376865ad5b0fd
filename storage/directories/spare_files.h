// The last way to start on a full disk.
#pragma once

#include <cstdint>
#include <string>

#include "storage/files/file_system.h"

namespace barnabas::storage {

// Frees space in a log directory whose logs are not open, and loses no record. Removes what only waits for
// its deletion. Until about `bytes` are free, it then removes the indexes of active segments, which the start
// rebuilds in memory, and the last entries of other offset indexes. Skips files that fail.
void remove_spare_files(FileSystem& files, const std::string& directory, std::int64_t bytes);

}  // namespace barnabas::storage
