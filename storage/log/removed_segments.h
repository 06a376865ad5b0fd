// Handles segments whose files an operator removes while the log is open.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/log.h"

namespace barnabas::storage {

// Whether the file with the segment's name is missing or too short. It may be another one than the open file.
bool lacks_appends(FileSystem& files, const Segment& segment);

// True if all that the log lacks are its oldest segments, and its topic deletes old records anyway. Such a
// replica can go on copying from its leader.
bool lacks_only_oldest(const Log& log);
// Notes the segments that were removed or emptied while the log was open. It closes the files of the oldest
// ones; a repair can still read the others. With `offset`, it looks only at the oldest ones, at that
// one and at the active one.
StorageResult<void> notice_removed_segments(Log& log, std::optional<std::int64_t> offset = {});
// If the file of the active segment was removed, appends still go to it, and would be lost when it is
// closed. This writes it again. Without room for that, the segment counts as damaged.
StorageResult<void> put_back_active(Log& log) REQUIRES(log_writer);

}  // namespace barnabas::storage
