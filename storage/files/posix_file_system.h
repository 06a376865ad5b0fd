// The FileSystem of the operating system. Stateless and thread-safe.
#pragma once

#include <memory>

#include "storage/files/file_system.h"

namespace barnabas::storage {

std::unique_ptr<FileSystem> posix_file_system();
// The same, but its syncs do nothing: data survives the end of the process, not that of the machine.
std::unique_ptr<FileSystem> unsynced_file_system();

}  // namespace barnabas::storage
