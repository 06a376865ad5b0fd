// Decodes, verifies and filters the records in the response to a fetch, for all readers.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "client/error.h"
#include "common/bytes.h"
#include "common/function_ref.h"
#include "common/result.h"
#include "common/topic_partition.h"
#include "protocol/messages/fetch_response.h"
#include "records/record.h"

namespace barnabas::client {

// A place in a log. The epoch shows whether a new leader has the same records before it (KIP-320).
struct Position {
  std::int64_t offset = 0;
  std::int32_t epoch = -1;  // the leader epoch of the record before `offset`; -1: unknown

  bool operator==(const Position&) const = default;
};

// Valid during the call that receives it.
struct ReceivedRecord {
  std::string_view topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp = -1;
  records::TimestampType timestamp_type = records::TimestampType::kCreateTime;
  const records::RecordView* record = nullptr;
  std::optional<std::int16_t> delivery_count = {};  // only for share groups
  std::int32_t leader_epoch = -1;
  bool is_aborted = false;  // only with ReadOptions::shows_aborted
};

// Returns false to stop after this record.
using SeeRecord = FunctionRef<bool(const ReceivedRecord&)>;
using AbortedTransactions = std::vector<protocol::FetchResponse::AbortedTransaction>;

struct ReadOptions {
  AbortedTransactions aborted = {};  // from the response; empty for read_uncommitted
  bool shows_aborted = false;
  bool checks_crcs = true;       // check.crcs
  std::int64_t end = INT64_MAX;  // the first offset that is not read
  // Called after the records of each batch of magic 2, also if it has none. May be empty.
  std::function<void(const records::BatchView&)> after_batch = {};
};

// Passes on the records from `position` on, without markers and aborted records, and moves `position` behind
// what it has passed on or skipped. Reads the formats before Kafka 0.11, too. Any batch but the first may be
// incomplete. Returns false if `see` has stopped. A damaged batch gives kMalformedResponse, whose message
// names the partition and the offset; `position` then stays before the damage.
Result<bool, Error> read_fetched(const TopicPartition& partition, ByteView batches, ReadOptions options,
                                 Position& position, SeeRecord see);

}  // namespace barnabas::client
