// The folder of a partition whose log is open.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "storage/files/file_system.h"
#include "storage/files/storage_error.h"

namespace barnabas::storage {

class Segment;

// True if only this folder is gone. An operator who empties the whole log directory wants an empty broker.
bool is_folder_removed(FileSystem& files, const std::string& folder);

enum class FolderFate : std::uint8_t {
  kNeeded,     // it must have one of the two names after a crash
  kDiscarded,  // a crash may leave a part of it under each name
};

// A folder that Windows shares cannot be renamed while one of its files is open. So this closes the files of
// `segments` if it must. If a reader still has one, a discarded folder moves file by file, and a needed one
// fails with EAGAIN.
IoResult<void> rename_partition_folder(FileSystem& files, std::span<const std::shared_ptr<Segment>> segments,
                                       const std::string& from, const std::string& to, FolderFate fate);

// kNoSpace unless the disk has room for `bytes` and a little more. Filling it would fail other partitions.
StorageResult<void> check_room(FileSystem& files, const std::string& directory, std::int64_t bytes);

}  // namespace barnabas::storage
