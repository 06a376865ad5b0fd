// Replaces segments of a log with compacted or repaired ones. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "storage/log/log.h"

namespace barnabas::storage {

// False if the view is no longer valid for a cleaning: the log was closed, truncated or taken offline, or
// its cleanup policy changed.
bool allows_cleaning(const Log& log, const CleaningView& view);
// Creates an empty segment outside the log, in files with `suffix`, a literal that ends with ".cleaned".
StorageResult<std::shared_ptr<Segment>> make_cleaned_segment(Log& log, std::int64_t base_offset,
                                                             std::string_view suffix);
// Replaces `sources`, consecutive closed segments of the view, with `cleaned`, which must be complete and
// durable. Returns false and changes nothing if the log no longer has these sources unchanged.
StorageResult<bool> replace_segments(Log& log, const CleaningView& view,
                                     std::span<const std::shared_ptr<Segment>> sources,
                                     std::span<const std::shared_ptr<Segment>> cleaned);

}  // namespace barnabas::storage
