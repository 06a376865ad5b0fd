// Finds the differences between two replicas that no compaction explains. README.md has the rules.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "storage/damage/log_excerpt.h"

namespace barnabas::storage {

struct OffsetRange {
  std::int64_t from = 0;
  std::int64_t to = 0;  // exclusive
  bool operator==(const OffsetRange&) const = default;
};

// The arrays have an element for each of the two replicas.
struct LogDifference {
  // Where the replica lacks records that the other one has.
  std::array<std::optional<OffsetRange>, 2> lacks = {};
  // The part of that which it has certainly lost. Empty unless the other replica lacks nothing.
  std::array<std::optional<OffsetRange>, 2> lost = {};
  std::optional<OffsetRange> conflict = {};  // different records have the same offsets
  // Where the replica should have a marker that the other one has removed by now.
  std::array<std::optional<OffsetRange>, 2> lacks_marker = {};

  bool is_empty() const {
    return !lacks[0] && !lacks[1] && !conflict && !lacks_marker[0] && !lacks_marker[1];
  }
};

// Does no I/O: the caller reads both replicas from position() on, again and again, while they are cleaned and
// written. One thread at a time.
class LogComparison {
 public:
  // Beyond `keys_max` differing keys, it examines only those with certain hashes.
  LogComparison(OffsetRange committed, bool is_compacted, std::size_t keys_max = 1 << 17);

  bool is_compacted() const { return is_compacted_; }
  bool is_done() const { return stage_ == Stage::kDone; }
  // The range to read next, or any first part of it. Both replicas must have committed what is read.
  std::int64_t position() const { return position_; }
  std::int64_t end() const { return end_; }

  // Takes the records of both replicas from position() to below `to`, and ignores later ones. Equal ranges of
  // a log that is not compacted may be passed without records. `high_watermark` is the higher one of the two
  // replicas after the reads.
  void take(std::span<const RecordFingerprint> first, std::span<const RecordFingerprint> second,
            std::int64_t to, std::int64_t high_watermark);
  // For a replica that begins at `offset` by now.
  void skip_to(std::int64_t offset, std::int64_t high_watermark);
  // When it is done.
  LogDifference difference() const;

 private:
  enum class Stage : std::uint8_t {
    kCollect,  // the last record of each key that only one replica has
    kResolve,  // the newer records that a compaction may have known
    kConfirm,  // everything again: is the record still there, and is an older one in the other replica?
    kDone,
  };
  using Pair = std::array<const RecordFingerprint*, 2>;  // at one offset; one may be null
  struct Suspect {
    std::int64_t offset = 0;
    std::size_t lacking = 0;
    bool has_older = false;  // the lacking replica has an older record with this key
  };
  // Offsets without records in one replica, among which it should have some.
  struct Hole {
    OffsetRange range;
    std::int64_t last_missing = 0;
    bool is_proven = false;
    bool has_only_transactions = true;
  };
  struct Side {
    std::int64_t next = 0;                  // after its last record so far
    std::unordered_set<std::int64_t> open;  // producers with records after their last marker
    // For some of these producers: the offset of the first such record that the other replica lacks.
    std::unordered_map<std::int64_t, std::int64_t> unended;
    std::unordered_map<std::int64_t, std::int64_t> unended_before;  // the same, of the first reading
    std::vector<Hole> holes;
    bool lacks_marker = false;
  };

  void see(const Pair& pair, const RecordFingerprint& record);
  void see_transaction(const Pair& pair, const RecordFingerprint& record);
  void collect(const Pair& pair, const RecordFingerprint& record);
  void confirm(const Pair& pair, const RecordFingerprint& record);
  void note_missing(std::size_t lacking, const RecordFingerprint& record, bool is_proven);
  void restart_at(std::int64_t offset);
  void next_stage(std::int64_t high_watermark);

  const std::int64_t start_;
  const bool is_compacted_;
  const std::size_t keys_max_;
  Stage stage_ = Stage::kCollect;
  std::int64_t position_ = 0;
  std::int64_t end_;
  std::array<Side, 2> sides_;
  std::unordered_map<std::uint64_t, Suspect> suspects_;  // by key
  std::uint64_t ignored_bits_ = 0;                       // keys with one of them are not examined
  std::unordered_set<std::int64_t> suspect_markers_;     // their offsets
  std::int64_t last_gap_ = -1;                           // the last offset that neither replica has
  std::optional<OffsetRange> conflict_;
};

}  // namespace barnabas::storage
