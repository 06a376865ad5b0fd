// Appends to a log: describe, check, make room, write, publish.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "storage/log/log.h"

namespace barnabas::storage {

// With a `leader_epoch`, the batches get that epoch and the next offsets; otherwise they keep their own. Does
// not obey flush.messages or AppendOptions::flush. Any thread.
StorageResult<AppendInfo> append_to_log(Log& log, std::span<const records::BatchView> batches,
                                        std::optional<std::int32_t> leader_epoch,
                                        const AppendOptions& options);

}  // namespace barnabas::storage
