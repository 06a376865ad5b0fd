// One Produce request, with finished batches.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/sender.h"
#include "common/payload.h"
#include "common/topic_partition.h"

namespace barnabas::client {

// Where a record is, or the first one of a batch.
struct Written {
  std::int32_t partition = 0;
  std::int64_t offset = -1;  // -1: unknown, with acks=0
  // Of a batch: -1 unless the topic has the times of appends.
  std::int64_t timestamp_ms = -1;
};

struct AppendOptions {
  std::int16_t acks = -1;
  std::chrono::milliseconds timeout{30'000};
  std::optional<std::string> transactional_id = {};  // whose transaction already has the partitions
};

struct FinishedBatch {
  TopicPartition partition;
  SharedBytes bytes;
};
using Appended = std::vector<Result<Written, Error>>;

// Sends the batches, at most one of each partition, once. `done` gets their outcomes in the same order.
void append(Sender& sender, std::int32_t leader, const std::vector<FinishedBatch>& batches,
            const AppendOptions& options, Callback<Appended> done);

// Whether a batch may be in the log despite the error. A leader can lose its role after the append.
bool leaves_doubt(const Error& error);
// Whether the other records of a refused batch may be valid.
bool is_about_one_record(protocol::ErrorCode code);

}  // namespace barnabas::client
