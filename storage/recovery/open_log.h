// Opens a log. LogLoader does the work.
#pragma once

#include <memory>

#include "storage/log/log.h"

namespace barnabas::storage {

// Opens the log in `identity.directory`, which must exist; an empty directory gives a new log. Recovers the
// log unless `options.clean`.
StorageResult<std::shared_ptr<Log>> open_log(LogEnvironment& environment, LogIdentity identity,
                                             std::shared_ptr<const LogConfig> config,
                                             const LogOpenOptions& options);

}  // namespace barnabas::storage
