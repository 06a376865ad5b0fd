// A log moves to another directory: a copy grows there, and its files then replace those of the log.
#pragma once

#include <cstdint>
#include <string>

#include "storage/log/log.h"

namespace barnabas::storage {

class Journal;

// Removes from `copy` what `log` does not have, and appends its next records: one batch or, if they are
// small, several of up to `max_bytes` together. Returns their bytes; 0 means that the copy is complete.
StorageResult<std::int64_t> extend_copy(const Log& log, Log& copy, std::int64_t max_bytes);
// Copies the rest and continues with the files of `copy`, in its directory, which gets the name
// `directory`. Appends wait meanwhile. The old directory is renamed to `retired`, where readers can finish.
// `copy` is closed. `journal` is that of its directory. After an error, the log goes on where it was.
StorageResult<void> continue_in(Log& log, Log& copy, const std::string& directory, const std::string& retired,
                                Journal* journal = nullptr);

}  // namespace barnabas::storage
