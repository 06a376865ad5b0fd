// Finds a batch of an idempotent producer, or its pieces, in a log.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "client/sender.h"

namespace barnabas::proxy {

// As the upstream knows it.
struct SoughtBatch {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t producer = -1;
  std::int16_t epoch = -1;
  std::int32_t sequence = -1, count = 0;
  bool is_of_transaction = false;  // and an earlier one may have had the same epoch
};

// The first records of a batch, as far as they are in the log.
struct StoredRecords {
  std::int32_t count = 0;
  std::int64_t offset = -1;  // of the first; -1 unless the others follow it without a gap
  std::int64_t append_time_ms = -1;

  void add(const StoredRecords& next) {
    if (count == 0) offset = next.offset;
    if (next.offset != offset + count) offset = -1;
    count += next.count;
    append_time_ms = next.append_time_ms;
  }
};

enum class SearchFailure : std::uint8_t {
  kNoContact,
  kTemporary,
  kLasting,
  kGone,         // the acknowledged records were deleted
  kOtherRecords  // have these sequences, for example those of an ended transaction
};

struct FoundPieces {
  StoredRecords records;
  std::vector<Buffer> batches;  // as in the log, in the order of their sequences
};
using SearchOutcome = Result<FoundPieces, SearchFailure>;

// Counts only replicated records. Calls `done` once, on the sender's thread.
void search_batch(client::Sender& sender, SoughtBatch batch, std::function<void(SearchOutcome)> done);
// The same for a batch that the broker has acknowledged with this offset. Sets `leader` if it is -1.
void read_batch(client::Sender& sender, SoughtBatch batch, std::int64_t offset,
                std::atomic<std::int32_t>& leader, std::function<void(SearchOutcome)> done);

}  // namespace barnabas::proxy
