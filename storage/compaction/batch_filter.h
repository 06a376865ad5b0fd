// Decides what remains of a batch in a cleaning, by Kafka's rules for keys, tombstones, transactions and
// producers.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "common/result.h"
#include "records/batch.h"
#include "records/record.h"
#include "storage/compaction/cleaned_transactions.h"
#include "storage/compaction/key_offsets.h"
#include "storage/log/leader_epoch_cache.h"

namespace barnabas::storage {

inline constexpr records::RecordLimits kNoLimits{.max_batch_bytes = INT32_MAX, .max_record_bytes = INT32_MAX};

// The last record of an active producer. Its batch stays, without records if need be, because it holds the
// last sequence number.
struct LastRecord {
  std::optional<std::int64_t> data_offset;  // nullopt if the last batch is a marker
  std::int16_t epoch = -1;
  // Outside transactions, it may repeat its batches from here on. After a restart, only they can show that.
  std::int64_t repeatable_from = INT64_MAX;
};
using LastRecords = std::unordered_map<std::int64_t, LastRecord>;  // by producer id

struct FilterRules {
  const KeyOffsets& keys;
  const LastRecords& producers;
  std::int64_t now_ms = 0;
  std::int64_t delete_retention_ms = 0;
  // The end of the range that this cleaning covers (exclusive). The last batch of the range stays, so that
  // the log keeps its end offset.
  std::int64_t round_end = 0;
  std::int64_t skipped_ms = 0;              // see Clock
  bool keeps_expired = false;               // tombstones and markers
  std::span<const EpochEntry> epochs = {};  // of the log
};

struct FilterCounts {
  std::int64_t records_read = 0;
  std::int64_t records_kept = 0;
};

enum class BatchFate : std::uint8_t {
  kGone,
  kWhole,      // kept unchanged
  kRewritten,  // rewritten() returns the new batch
};

// Batches must come in ascending order of offsets. Single-threaded; the rules and the transactions must
// outlive it.
class BatchFilter {
 public:
  BatchFilter(const FilterRules& rules, CleanedTransactions& transactions)
      : rules_(rules), transactions_(transactions) {}

  // Fails if the batch cannot be read, or if it must be rewritten and its CRC is wrong.
  Result<BatchFate, std::string_view> filter(const records::BatchView& batch);
  // Valid after kRewritten; the caller may move it away.
  Buffer& rewritten() { return rewritten_; }
  const FilterCounts& counts() const { return counts_; }

 private:
  bool is_last_of_producer(const records::BatchView& batch) const;
  BatchFate remove(const records::BatchView& batch);
  enum class Verdict : std::uint8_t { kGoes, kStays, kMapDecides };
  Verdict judge(const records::BatchView& batch, std::int64_t offset, const records::RecordView& record);
  void keep(std::size_t place, bool tombstone);
  void look_up(std::size_t place, std::int64_t offset, const records::RecordView& record);
  void decide_lookups();
  records::RecordFault mark_kept(const records::BatchView& batch, bool discards);
  records::RecordFault rewrite(const records::BatchView& batch, std::optional<std::int64_t> horizon_ms);
  void write_empty(const records::BatchView& batch);

  const FilterRules rules_;
  CleanedTransactions& transactions_;
  FilterCounts counts_;
  Buffer rewritten_;
  std::vector<bool> kept_;  // by index in the batch
  std::int64_t kept_count_ = 0;
  bool kept_tombstone_ = false;
  struct LookUp {
    KeyHash key;
    std::int64_t offset = 0;
    std::size_t place = 0;
    bool tombstone = false;
  };
  std::array<LookUp, KeyOffsets::kAtOnce> lookups_;
  std::size_t lookup_count_ = 0;
};

}  // namespace barnabas::storage
