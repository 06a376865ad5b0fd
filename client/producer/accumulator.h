// The records of one topic that a producer has not delivered yet.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "client/leaders.h"
#include "client/producer/append.h"
#include "client/producer/options.h"
#include "client/producer/transactions.h"
#include "common/random.h"

namespace barnabas::client {

struct Batch {
  using Time = std::chrono::steady_clock::time_point;
  struct Record {
    std::int64_t timestamp_ms;
    Callback<Written> done;
  };

  // Makes `bytes` with the current producer and sequence.
  void build();

  records::BatchBuilder builder;
  Time created;
  std::vector<Record> records = {};
  bool is_full = false;
  // From the first attempt on:
  std::optional<ProducerId> producer = {};
  std::int32_t sequence = -1;
  SharedBytes bytes = {};
  std::int64_t attempts = 0;  // that a server may have received
  bool is_in_doubt = false;   // a failed attempt may have written it
  Time next_attempt = {};
};

// Only the first batch of a partition is ever sent, so that records keep their order.
struct PartitionQueue {
  std::int32_t leader = -1;
  std::deque<std::unique_ptr<Batch>> batches;
  bool is_sending = false;
  ProducerId producer;  // whose sequence numbers `next_sequence` continues
  std::int32_t next_sequence = 0;

  // Gives the first batch its producer and its sequence numbers, unless it has them.
  void seal(ProducerId current);
};

// No I/O and no lock. The references outlive it.
class Accumulator {
 public:
  // `turn` counts the records that are distributed round robin.
  Accumulator(const ProducerOptions& options, Random& random, std::uint64_t& turn)
      : options_(options), random_(random), turn_(turn) {}

  void update(const std::vector<Leader>& leaders);
  // Of the topic; 0 before update().
  std::int32_t partition_count() const { return count_; }
  // The record's partition exists. Returns whether a batch has begun.
  bool add(const OutgoingRecord& record, Callback<Written> done);
  // Replaces the first batch by its halves. They get its sequence numbers, which is safe because the server
  // has refused it.
  void split(PartitionQueue& queue) const;

  // By index. Never shrinks, and the queues keep their addresses.
  std::deque<PartitionQueue>& queues() { return queues_; }

 private:
  std::unique_ptr<Batch> new_batch(Batch::Time created) const;
  std::size_t choose(const OutgoingRecord& record, std::size_t bytes);
  std::size_t available_partition(std::uint64_t number) const;
  bool has_room(std::size_t partition, std::size_t bytes);

  const ProducerOptions& options_;
  Random& random_;
  std::uint64_t& turn_;
  std::deque<PartitionQueue> queues_;
  std::int32_t count_ = 0;
  std::vector<std::size_t> available_;  // partitions with a leader
  std::size_t keyless_partition_ = SIZE_MAX;
  std::size_t keyless_bytes_ = 0;  // added since that partition was chosen
};

}  // namespace barnabas::client
