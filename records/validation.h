// The leader's validation of produced batches, with the error codes of Kafka 4.3.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"
#include "records/batch.h"
#include "records/record.h"
#include "records/types.h"

namespace barnabas::records {

// The topic's compression.type and level. No codec means "producer": keep the batch's codec.
struct TopicCompression {
  std::optional<Codec> codec;
  std::optional<int> level;
};

struct ValidationOptions {
  std::string_view topic;  // with `partition`, for error messages: "topic-3"
  std::int32_t partition = 0;
  std::int16_t produce_version = 12;  // zstd requires version 7
  std::int64_t now_ms = 0;
  TimestampType timestamp_type = TimestampType::kCreateTime;
  std::int64_t timestamp_before_max_ms = INT64_MAX;
  std::int64_t timestamp_after_max_ms = 3'600'000;
  std::int32_t max_message_bytes = 1'048'588;
  std::int32_t max_decompressed_message_bytes =
      INT32_MAX;           // of a compressed record, without its length field
  bool compacted = false;  // cleanup.policy contains "compact": every record needs a key
  TopicCompression compression;
  RecordLimits limits{.held_record_bytes = std::size_t{1} << 20};
};

// A rejected record, by its index in the batch. `error` is kInvalidRecord or kInvalidTimestamp.
struct RefusedRecord {
  std::int32_t batch_index = 0;
  RecordError error = RecordError::kInvalidRecord;
  std::string message;
};

struct Refusal {
  RecordError error = RecordError::kCorruptMessage;
  std::string message;
  std::vector<RefusedRecord> records;
};

// A batch ready to append; the log still sets base offset and leader epoch. Movable but not copyable, since
// `batch` may refer to `rewritten`.
struct ValidatedBatch {
  ValidatedBatch() = default;
  ValidatedBatch(ValidatedBatch&&) = default;
  ValidatedBatch& operator=(ValidatedBatch&&) = default;

  BatchView batch;  // refers to the payload or to `rewritten`
  // Not empty if the batch had to change: other codec, log append time, wrong maximum timestamp. A
  // recompressed batch gets offset deltas 0, 1, 2...; an uncompressed batch that stays uncompressed keeps
  // those of the client.
  Buffer rewritten;
  std::int64_t max_timestamp = kNoTimestamp;
  // The first record with max_timestamp; 0 with log append time, or if no record has a timestamp.
  std::int32_t offset_delta_of_max_timestamp = 0;
};

// The part of validate_produce that reads only the first bytes of the batches. For an existing partition,
// Kafka checks this before anything else. `topic` and `partition` are used in the error message.
std::optional<Refusal> check_payload(ByteView payload, std::int16_t produce_version, std::string_view topic,
                                     std::int32_t partition);

// Validates `payload`, the records of one partition in a Produce request of version 3 or later. Never writes
// to the payload. Reads uncompressed batches in place and decompresses others incrementally. Any thread.
Result<ValidatedBatch, Refusal> validate_produce(ByteView payload, const ValidationOptions& options);

}  // namespace barnabas::records
