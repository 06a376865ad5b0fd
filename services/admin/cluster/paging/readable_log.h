// A partition's log as a consumer with read_committed sees it.
#pragma once

#include <cstdint>
#include <optional>

#include "client/consumer/fetched_records.h"
#include "common/bytes.h"
#include "common/result.h"
#include "services/admin/model.h"

namespace barnabas::services::cluster {

// Methods block.
class ReadableLog {
 public:
  struct Part {
    Buffer records;  // batches; the first may begin below the requested offset, the last may be incomplete
    client::AbortedTransactions aborted;
    TopicPartition partition = {};  // for errors
  };

  virtual ~ReadableLog() = default;
  virtual std::int64_t start_offset() const = 0;  // rises when retention deletes segments
  virtual std::int64_t last_stable_offset() const = 0;
  virtual bool shows_aborted() const { return false; }  // their records, but no markers
  // Returns at least one batch, and none only if compaction has removed everything up to the last stable
  // offset.
  virtual Result<Part, ClusterError> read(std::int64_t offset, std::int64_t bytes) const = 0;
  // The first offset whose record is not older; nullopt if there is none.
  virtual Result<std::optional<std::int64_t>, ClusterError> offset_at(std::int64_t timestamp_ms) const = 0;
};

}  // namespace barnabas::services::cluster
