// The records in the response to a fetch.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "client/error.h"
#include "common/bytes.h"
#include "common/function_ref.h"
#include "common/result.h"
#include "common/topic_partition.h"
#include "protocol/messages/fetch_response.h"
#include "records/record.h"

namespace barnabas::client {

// Valid during the call that receives it.
struct ReceivedRecord {
  std::string_view topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp = -1;
  records::TimestampType timestamp_type = records::TimestampType::kCreateTime;
  const records::RecordView* record = nullptr;
  std::optional<std::int16_t> delivery_count = {};  // only for share groups
};

// Returns false to stop after this record.
using SeeRecord = FunctionRef<bool(const ReceivedRecord&)>;
using AbortedTransactions = std::vector<protocol::FetchResponse::AbortedTransaction>;

// Tells the batches that a consumer does not show: markers, and those of aborted transactions.
class HiddenBatches {
 public:
  explicit HiddenBatches(AbortedTransactions aborted);
  // Call it for each batch in the order of offsets.
  bool contains(const records::BatchView& batch);

 private:
  AbortedTransactions waiting_;  // the next one is last
  std::unordered_set<std::int64_t> open_;
};

// Passes on the records from `position` on that are not hidden, and moves `position` behind what it has
// passed on or skipped. The last batch may be incomplete. Returns false if `see` has stopped. Damaged batches
// and old formats give kMalformedResponse.
Result<bool, Error> read_fetched(const TopicPartition& partition, ByteView batches, HiddenBatches hidden,
                                 std::int64_t& position, SeeRecord see);

}  // namespace barnabas::client
