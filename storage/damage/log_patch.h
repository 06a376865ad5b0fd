// Completes the damaged segments of a log with the batches of other replicas.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "storage/compaction/cleaned_output.h"
#include "storage/damage/log_repair.h"
#include "storage/log/sound_batches.h"

namespace barnabas::storage {

// Writes one segment after the other beside the log, from its own intact batches and offered ones. A segment
// is replaced only when its copy is complete, so the patch can be dropped at any time. Single-threaded; all
// calls may block. The log outlives it.
class LogPatch {
 public:
  // `follows_guide` is for compacted logs. Replicas compact at different times, so a mixture could have a
  // record without its tombstone. All segments then get the batches of one replica, the guide, as far as it
  // has them. Own batches in the guide's gaps are set aside, because the guide may have lost them.
  LogPatch(Log& log, Damage damage, bool follows_guide);

  enum class State : std::uint8_t {
    kGoesOn,    // call advance() again
    kWants,     // the batch at offset()
    kOutdated,  // the log has changed; begin another patch
    kDone,      // the log is no longer damaged
  };
  StorageResult<State> advance();

  // Frees its files and buffers. The next advance() begins the unfinished segment again.
  void rest();
  bool is_writing() const { return rewrite_.has_value(); }

  std::int64_t offset() const { return offset_; }
  const Damage& damage() const { return damage_; }
  // What rest() would discard.
  std::int64_t unfinished_bytes() const { return rewrite_ ? rewrite_->output.bytes() : 0; }

  // --- after kWants ---

  // Verified batches of the same history from offset() on, without fillers. False if they do not fit between
  // the log's own.
  bool offer(Buffer records, bool is_of_guide);
  // The guide lacks the offsets below `until`, so the log keeps its own batches there.
  void keep_own(std::int64_t until) { own_until_ = std::max(own_until_, until); }
  // False if the log has a marker or a gap of compaction at offset(), which is only doubtful.
  bool lacks_records() const;
  // No replica has the offsets below `until`. A leader infers the markers among them; a follower gets those.
  StorageResult<void> do_without(std::int64_t until, bool infers_markers);

 private:
  StorageResult<void> prepare();
  StorageResult<void> begin_segment(std::size_t index);
  StorageResult<State> end_segment();
  StorageResult<State> end();
  void skip_removed_segments();
  void pass_gap(std::int64_t end_offset);
  StorageResult<void> set_aside_dropped();
  StorageResult<bool> replace_source();
  void drop_passed();
  void note_transaction(const records::BatchView& batch);
  // Returns false if that needs an offer.
  StorageResult<bool> take_next();
  StorageResult<bool> take_offered(bool keeps_own);
  StorageResult<void> add(const records::BatchView& batch, std::int32_t leader_epoch);
  void read_own();
  bool has_own_here() const { return own_ != nullptr && own_->base_offset() <= offset_; }
  // Where the batch or the gap at offset() ends in the log's own segment.
  std::int64_t own_change() const;
  bool is_damaged(std::int64_t from, std::int64_t to) const;
  bool fits(const records::BatchView& batch) const;

  Log& log_;
  LogRepair repair_;
  Damage damage_;
  std::optional<Damage> rest_;  // removed oldest segments, which are left to another patch
  const bool follows_guide_;
  std::optional<CleaningView> view_;
  LeaderEpochCache epochs_;
  std::int64_t offset_ = 0;
  std::int64_t until_ = 0;  // the segments that begin below it are written
  std::int64_t own_until_;
  std::int64_t written_bytes_ = 0;

  OpenProducers open_;  // at offset_
  // Those of them whose transaction has records that the log's transaction index never knew, or has
  // forgotten.
  std::set<std::int64_t> unknown_;

  Buffer offered_;
  ByteView unused_;  // the rest of it
  bool is_guides_offer_ = false;

  struct Rewrite {
    Rewrite(Log& log, std::shared_ptr<Segment> old, std::int64_t end_offset)
        : source(std::move(old)), end(end_offset), output(log, ".patched.cleaned") {}

    const std::shared_ptr<Segment> source;
    const std::int64_t end;
    CleanedOutput output;
    std::shared_ptr<File> file;
    std::optional<SoundBatches> batches;  // empty if the rest is unreadable
    std::vector<AbortedEntry> aborted;
    std::vector<FileRange> skipped;
    std::vector<FileRange> dropped;  // the intact batches in the guide's gaps
    PatchedContent content;
    std::set<std::int64_t> unknown;  // as it was at the segment's start
    std::int64_t written_end = 0;    // an offset
    std::int64_t unwritten_bytes = 0;
    bool follows_damage = false;  // damaged bytes precede own_
    bool has_changed = false;
    bool has_lost = false;
  };
  std::optional<Rewrite> rewrite_;
  const records::BatchView* own_ = nullptr;  // the next intact batch of its source
};

}  // namespace barnabas::storage
