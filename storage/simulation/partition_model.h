// The expected content of a partition: every batch written to it, in log order. Stored outside the log's
// files.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/topic_partition.h"
#include "records/batch.h"
#include "storage/log/log.h"
#include "storage/simulation/violation.h"

namespace barnabas::simulation {

// Single-threaded. Survives every crash of its world, while the log that it is compared with is opened again.
class PartitionModel {
 public:
  PartitionModel(TopicPartition name, bool compacted) : name_(std::move(name)), compacted_(compacted) {}

  const TopicPartition& name() const { return name_; }
  bool compacted() const { return compacted_; }
  std::int64_t end() const { return written_.empty() ? 0 : written_.rbegin()->second.last_offset + 1; }

  // Call writing() before a batch is appended at the log end, and refused() if the append certainly did not
  // happen.
  void writing(const Buffer& batch, std::int64_t offset, std::int32_t leader_epoch);
  void refused() { written_.erase(std::prev(written_.end())); }
  void acknowledged(std::int64_t end) { acknowledged_ = std::max(acknowledged_, end); }
  // The highest offset that consumers could see, and the highest durable log start offset.
  void seen(std::int64_t high_watermark) { seen_ = std::max(seen_, high_watermark); }
  void start_is_durable(std::int64_t offset) { durable_start_ = std::max(durable_start_, offset); }
  // Call this before a kill, which loses no append. A later power loss still may.
  void survives(std::int64_t end) { surviving_ = end; }
  // The log may start at this offset from now on.
  void deleting(std::int64_t offset) { deleted_ = std::max(deleted_, offset); }
  // Call this before a cleaning, which may remove records below `end`. Its tombstones stay for
  // `retention_ms`.
  void cleaning(std::int64_t end, std::int64_t now_ms, std::int64_t retention_ms);
  // The first offset that is not needed for any producer's current sequence; records below it can be deleted.
  // (After DeleteRecords and a crash without a snapshot, Kafka also rejects a producer that lost its
  // sequence.)
  std::int64_t deletable() const;
  // Returns true if the log holds the producer's batch with this sequence at `offset`.
  bool holds(std::int64_t producer_id, std::int16_t epoch, std::int32_t sequence, std::int64_t offset) const;

  // Call this after a start. Unacknowledged batches may be missing.
  Verdict take_over(const storage::Log& log);
  // Checks the invariants between starts.
  Verdict check(const storage::Log& log) const;

 private:
  struct Record {
    std::string key;
    std::optional<std::string> value;
  };
  struct Batch {
    std::int64_t last_offset = -1;
    std::int64_t producer_id = -1;
    std::int16_t epoch = -1;
    std::int32_t sequence = -1;
    bool transactional = false;
    bool control = false;
    bool committed = false;  // for markers only
    std::map<std::int64_t, Record> records;
    Buffer bytes;
  };
  struct Transaction {
    std::int64_t producer_id = -1, first_offset = -1, last_offset = -1;
    bool aborted = false;
  };
  struct Outcome {
    std::vector<Transaction> ended;             // in marker order
    std::map<std::int64_t, std::int64_t> open;  // producer id -> first offset
    // base offset of data batches -> whether they are committed
    std::map<std::int64_t, bool> visible_batches;
  };

  Outcome replay() const;
  Verdict check_content(const storage::Log& log, const Buffer& bytes) const;
  Verdict check_record(std::int64_t offset, const records::RecordView& record) const;
  Verdict check_look_ups(const storage::Log& log, const Buffer& bytes) const;
  Verdict check_producers(const storage::Log& log, const Buffer& bytes) const;
  Verdict check_stable_offset(const storage::Log& log, const Outcome& outcome) const;
  Verdict check_committed_view(const storage::Log& log, const Outcome& outcome) const;
  Violation shown_in_error(const storage::Log& log, const Outcome& outcome, std::int64_t offset) const;
  Verdict check_numbers() const;

  const TopicPartition name_;
  const bool compacted_;
  std::map<std::int64_t, Batch> written_;  // by base offset
  std::int64_t acknowledged_ = 0;
  std::int64_t seen_ = 0;
  std::int64_t durable_start_ = 0;
  std::int64_t surviving_ = 0;
  std::int64_t deleted_ = 0;
  std::int64_t cleaned_end_ = 0;                    // the log has all batches from here on, unchanged
  std::int64_t tombstones_from_ = 0;                // and all tombstones that are the last of their key
  std::map<std::int64_t, std::int64_t> cleanings_;  // the end of each, by its time
};

}  // namespace barnabas::simulation
