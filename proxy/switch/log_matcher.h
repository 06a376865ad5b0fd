// Matches the records of a partition with those of its copy, whose offsets are different.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace barnabas::proxy {

// What identifies a committed record.
struct RecordMark {
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  std::size_t key = 0;       // a hash; 0: null
  std::size_t content = 0;   // a hash of key, value and headers
  std::int64_t cleaned = 0;  // how many offsets before it compaction has removed
  bool is_tombstone = false;
  bool has_append_time = false;

  bool is_copy_of(const RecordMark& original) const {
    return content == original.content && (has_append_time || timestamp_ms == original.timestamp_ms);
  }
};

// The next records of a log.
struct MarkQueue {
  static constexpr std::size_t kLookahead = 256;

  bool needs_more() const { return !is_at_end && marks.size() < kLookahead; }

  std::deque<RecordMark> marks = {};
  std::int64_t cleaned = 0;  // for the record after these
  bool is_at_end = false;    // for now
};

// Sees each log once, from its start. "Originals" are in the source, and "copies" in the target.
class LogMatcher {
 public:
  // Which log begins with records that the other has deleted.
  enum class Longer : std::uint8_t { kByTimestamps, kTarget, kSource };
  struct Options {
    std::int64_t source_first = 0, target_first = 0;
    std::size_t memory = 1024;  // the limit for the entries of each container, at least 8
    Longer longer = Longer::kByTimestamps;
    std::int64_t older_end = 0;  // if not 0, the copies begin here, behind those of deleted originals
  };

  explicit LogMatcher(Options options)
      : options_(options), next_copy_(options.target_first), older_end_(options.older_end) {}

  // Takes records until a queue needs more, the copies end, or a copy has no explanation. Returns true in the
  // first case. The end of the copies must have been determined before that of the originals.
  bool advance(MarkQueue& originals, MarkQueue& copies);
  // For the source's aborted records, whose copies must not pass for older records.
  void note_aborted(const RecordMark& original);

  // When both queues have ended and these three are empty, the copy is complete.
  // The offset of the first copy of a replay that has not reached the latest original again.
  std::optional<std::int64_t> open_replay() const { return replay_; }
  // The offset of a record that only one log has, and that no later record with its key replaces.
  std::optional<std::int64_t> missing_original() const;
  std::optional<std::int64_t> surplus_copy() const;

  bool has_match() const { return !runs_.empty(); }
  bool has_dropped_keys() const { return has_dropped_keys_; }
  // How many copies repeat an earlier one; 0 once the target has deleted them all. After compaction or
  // retention, it is an estimate.
  std::int64_t duplicates(std::int64_t target_first) const {
    return last_duplicate_ < target_first ? 0 : duplicates_;
  }
  // By how many offsets a position from `first` to `end` can fall before its copy, if all get one shift of at
  // least `shift`. The originals before `end` have been taken.
  std::int64_t shift_error(std::int64_t first, std::int64_t end, std::int64_t shift = INT64_MIN) const;
  // The offset in the target from which a reader gets all originals from `position` on.
  std::int64_t place_of(std::int64_t position) const;
  // The least number that takes each position from `first` on to its first copy, or before it.
  std::int64_t least_shift(std::int64_t first) const;
  // The target has deleted the copies of the originals before the returned offset.
  std::int64_t expired_end(std::int64_t target_first) const;
  // The source has deleted the originals of the copies before the returned offset.
  std::int64_t older_end(std::int64_t source_first) const;

 private:
  // Consecutive matches. `shift` is the largest distance from a copy to its original.
  struct Run {
    std::int64_t first_original, last_original, first_copy, shift;
  };
  struct Unreplaced {
    std::int64_t offset;
    std::size_t content;
  };
  using Keys = std::unordered_map<std::size_t, Unreplaced>;

  bool fits(const RecordMark& original, const RecordMark& copy) const;
  void match(const RecordMark& original, const RecordMark& copy);
  bool may_be_cleaned(const RecordMark& original, std::int64_t cleaned) const;
  bool may_be_expired() const;
  std::int64_t unused_gap(const RecordMark& original, const RecordMark& copy) const;
  bool fits_later(const MarkQueue& originals, const RecordMark& copy) const;
  bool original_goes_first(const MarkQueue& originals, const MarkQueue& copies) const;
  void pass_original(const RecordMark& original);
  bool pass_copy(const RecordMark& copy, std::int64_t cleaned);
  void count_extra(const RecordMark& copy, std::int64_t cleaned);
  void await_replacement(Keys& keys, const RecordMark& record, bool may_be_last);
  void remember(const RecordMark& record);
  bool remembers(const RecordMark& copy) const;
  bool may_be_forgotten(const RecordMark& copy) const;

  Options options_;
  std::vector<Run> runs_;
  RecordMark last_original_, last_copy_;  // of the latest match
  std::int64_t next_copy_;
  std::optional<std::int64_t> replay_;
  std::int64_t expired_ = 0, cleaned_ = 0, cleaned_at_match_ = 0;  // counts of originals without a copy
  std::int64_t expired_end_ = 0, older_end_;
  std::int64_t unmatched_copies_ = 0;  // since the latest match
  std::int64_t duplicates_ = 0, last_duplicate_ = -1, copies_of_cleaned_ = 0;
  Keys missing_, surplus_;
  Keys latest_;  // matched in a cleaned source
  bool has_dropped_keys_ = false;
  std::unordered_set<std::size_t> recent_, earlier_, aborted_;  // contents
  // The highest timestamps up to the end of `recent_`, of `earlier_`, and of what came before.
  std::int64_t recent_ms_ = INT64_MIN, earlier_ms_ = INT64_MIN, forgotten_ms_ = INT64_MIN;
};

}  // namespace barnabas::proxy
