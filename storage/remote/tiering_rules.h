// Which segment is copied next, and how far retention moves the start of a tiered log.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/log.h"
#include "storage/remote/remote_log.h"

namespace barnabas::storage {

// The index in the view of the segment with the offset `copied_end`, if it is closed, stable and old enough.
std::optional<std::size_t> next_to_copy(const Log& log, const CleaningView& view, std::int64_t copied_end);

struct CopyLag {
  std::int64_t segments = 0;
  std::int64_t bytes = 0;
};
// The closed segments that have no copy yet.
CopyLag copy_lag(const Log& log);

// The log start after retention.ms and retention.bytes over both tiers. `remote` is aligned.
std::int64_t retained_start(const Log& log, const RemoteLog& remote);

}  // namespace barnabas::storage
