// A range of a log's committed records, in the two forms in which replicas compare it.
#pragma once

#include <cstdint>
#include <vector>

#include "storage/log/log.h"

namespace barnabas::storage {

// What stays the same when a compaction rewrites the record's batch.
struct RecordFingerprint {
  enum class Kind : std::uint8_t { kValue, kTombstone, kWithoutKey, kMarker };  // sent to other brokers

  std::int64_t offset = 0;
  std::uint64_t key = 0;          // a hash
  std::uint32_t content = 0;      // the CRC of key and value
  std::int64_t producer_id = -1;  // -1 outside transactions
  Kind kind = Kind::kValue;
  bool is_aborted = false;
};

// All records from some offset to below `to`.
struct RecordFingerprints {
  std::int64_t to = 0;
  std::vector<RecordFingerprint> records = {};
};

// A copy in memory. One thread at a time.
class LogExcerpt {
 public:
  // Reads the local records from `from` to below `to`, or to where `max_bytes` end, but at least one batch.
  // Waits for the disk.
  static StorageResult<LogExcerpt> read(const Log& log, std::int64_t from, std::int64_t to,
                                        std::int64_t max_bytes);

  std::int64_t to() const { return to_; }
  std::int64_t bytes_read() const { return std::ssize(batches_); }
  // Of the offsets and CRCs of the batches. Equal in replicas that have the same batches.
  std::uint64_t digest() const;
  // Ends early after kMaxPrints records. Both replicas hash the keys with the same `secret`.
  StorageResult<RecordFingerprints> prints(std::uint64_t secret) const;
  static constexpr std::size_t kMaxPrints = 16'384;

 private:
  std::vector<records::BatchView> batches() const;

  std::int64_t from_ = 0;
  std::int64_t to_ = 0;
  Buffer batches_;                    // may continue beyond to_
  std::vector<AbortedEntry> aborts_;  // by producer, and then by offset
};

}  // namespace barnabas::storage
