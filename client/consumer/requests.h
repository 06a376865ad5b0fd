// The requests of all readers of records. Those for a leader carry its epoch, so that a broker refuses them
// if it or the reader has old metadata (KIP-320).
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "client/admin/group_offsets.h"
#include "client/admin/offsets.h"
#include "client/consumer/fetched_records.h"
#include "client/leaders.h"

namespace barnabas::client {

struct AskedPartition {
  TopicPartition partition;
  Leader leader;
  Position position;
};
// Not empty; all have the same broker as their leader.
using AskedPartitions = std::vector<AskedPartition>;
// In the order of the AskedPartitions. The error of a whole request is that of each partition.
template <class T>
using Answers = std::vector<Result<T, Error>>;

// Names in comments are those of Kafka's consumer.
struct FetchOptions {
  bool committed_only = false;               // isolation.level=read_committed
  std::chrono::milliseconds wait{0};         // fetch.max.wait.ms
  std::int32_t least_bytes = 0;              // fetch.min.bytes
  std::int32_t bytes = 1'048'576;            // fetch.max.bytes
  std::int32_t partition_bytes = 1'048'576;  // max.partition.fetch.bytes
};
using FetchedPartition = protocol::FetchResponse::PartitionData;

// Uses the ids of topics where they are known, so that a new topic with the same name is not read.
void fetch_records(const Admin& admin, const AskedPartitions& asked, const FetchOptions& options,
                   Callback<Answers<FetchedPartition>> done);

// Each asked offset is kEarliest, kLatest or a timestamp. The offset is -1 if no record is that new. A new
// leader answers for kLatest only when its high watermark has reached all acknowledged records (KIP-207).
void find_positions(const Admin& admin, const AskedPartitions& asked, bool committed_only,
                    Callback<Answers<Position>> done);

// Compares each position, which must have an epoch, with the leader's log. Returns the lower position at
// which the logs diverge, or the same one if they do not or if the leader cannot tell.
void validate_positions(const Admin& admin, const AskedPartitions& asked, Callback<Answers<Position>> done);

}  // namespace barnabas::client
