// Reads a log as a consumer with read_committed does.
#pragma once

#include <cstdint>
#include <functional>

#include "common/result.h"
#include "records/record.h"
#include "services/admin/model.h"

namespace barnabas::services::cluster {

class ReadableLog;

struct CommittedRecord {
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = 0;
  bool log_append_time = false;
  const records::RecordView& content;  // valid only during the call
  bool is_aborted = false;
};

Record copy_of(const CommittedRecord& from);
// Of all that the record holds.
std::int64_t content_bytes(const Record& record);

enum class WalkOn : std::uint8_t { kNext, kEndHere, kEndBefore };

// Calls `show` for the records from `from` up to but excluding `end`, which must be a last stable offset,
// until `show` ends the walk. Returns the offset after the last record that was shown or skipped: `end` if
// nothing is left, with kEndBefore the offset of the last record shown. Subtracts the bytes it reads from
// `bytes_left` and stops when they are used up, but always reads once, so that repeated calls make progress.
// Blocks.
Result<std::int64_t, ClusterError> walk_committed(const ReadableLog& log, std::int64_t from, std::int64_t end,
                                                  std::int64_t& bytes_left,
                                                  const std::function<WalkOn(const CommittedRecord&)>& show);

}  // namespace barnabas::services::cluster
