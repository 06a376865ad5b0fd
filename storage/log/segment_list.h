// The segments of a log, and the positions in them at which reads continue.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "storage/log/log_config.h"
#include "storage/log/log_folder.h"

namespace barnabas::storage {

using SegmentPtr = std::shared_ptr<Segment>;

// Thread-safe; owned by a Log.
class SegmentList {
 public:
  SegmentList(const LogLocks& locks, LogFolder& folder) : locks_(locks), folder_(folder) {}

  // Ordered by base offset; the last one is active. Empty if the log was never written.
  const std::vector<SegmentPtr>& all() const REQUIRES(log_state) { return segments_; }
  // A change of the list needs both mutexes, so each of them is enough to read it. The check of locks cannot
  // express that.
  const std::vector<SegmentPtr>& for_writer() const REQUIRES(log_writer) NO_THREAD_SAFETY_ANALYSIS {
    return segments_;
  }
  std::vector<SegmentPtr> copy() const EXCLUDES(log_state);
  std::int64_t first_base_offset() const;  // of the first segment; 0 without one
  std::int64_t size_bytes() const { return size_bytes_.load(std::memory_order_relaxed); }

  // --- changes; only remove() adjusts the size and touches files ---

  void push_back(SegmentPtr segment) REQUIRES(log_writer) EXCLUDES(log_state);
  void pop_back() REQUIRES(log_writer, log_state) { segments_.pop_back(); }
  std::vector<SegmentPtr> exchange(std::vector<SegmentPtr> segments) REQUIRES(log_writer, log_state) {
    return std::exchange(segments_, std::move(segments));
  }
  // `sources` are consecutive segments of the list.
  void replace(std::span<const SegmentPtr> sources, std::span<const SegmentPtr> cleaned) EXCLUDES(log_writer);
  StorageResult<void> remove(std::span<const SegmentPtr> removed, const LogConfig& config)
      REQUIRES(log_writer);
  void set_bytes(std::int64_t bytes) { size_bytes_.store(bytes, std::memory_order_relaxed); }
  void add_bytes(std::int64_t bytes) { size_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  void subtract_bytes(std::int64_t bytes) { add_bytes(-bytes); }
  // Whether the log has changed since it was opened. Otherwise Log::close writes nothing.
  bool is_touched() const REQUIRES(log_writer) { return touched_; }
  void touch() REQUIRES(log_writer) { touched_ = true; }

  // Invalidates all views and positions. `offset` is that of the first changed record, if there is one.
  void note_truncation(std::optional<std::int64_t> offset) REQUIRES(log_state);
  std::uint64_t truncations() const REQUIRES(log_state) { return truncations_; }
  // While segments are cut, their abort entries go before the last stable offset falls. Also counts as a
  // truncation.
  void set_being_cut(bool is_being_cut) EXCLUDES(log_state);
  bool is_being_cut() const REQUIRES(log_state) { return is_being_cut_; }
  // Returns the lowest offset that the log was truncated to since the last call. Records from there on are
  // dirty.
  std::optional<std::int64_t> take_lowest_truncation();

  // --- known positions of batches ---

  std::optional<std::int64_t> hinted_position(const Segment& segment, std::int64_t offset) const;
  // `forgotten` is the value of forgotten() from before the read.
  void remember_position(const Segment& segment, std::uint32_t forgotten, std::int64_t offset,
                         std::int64_t position) const;
  // Call this when batches have been removed or moved.
  void forget_positions() REQUIRES(log_state);
  std::uint32_t forgotten() const REQUIRES(log_state) { return forgotten_; }
  RecentBatches::Link newest() const REQUIRES(log_state) { return newest_; }
  void set_newest(RecentBatches::Link newest) REQUIRES(log_state) { newest_ = newest; }

 private:
  struct PositionHint {
    std::int64_t offset = -1;
    std::int64_t segment_base = -1;
    const Segment* segment = nullptr;  // only compared: a compacted segment can have the same base offset
    std::int64_t position = 0;
  };
  SegmentPtr segment_of(std::int64_t offset) const REQUIRES(log_state);  // null below the first

  const LogLocks& locks_;
  LogFolder& folder_;
  std::vector<SegmentPtr> segments_ GUARDED_BY(log_state);
  std::atomic<std::int64_t> size_bytes_{0};
  bool touched_ GUARDED_BY(log_writer) = false;
  std::uint64_t truncations_ GUARDED_BY(log_state) = 0;
  bool is_being_cut_ GUARDED_BY(log_state) = false;
  std::optional<std::int64_t> lowest_truncation_ GUARDED_BY(log_state);
  mutable std::array<PositionHint, 4> hints_ GUARDED_BY(log_state);
  mutable std::size_t next_hint_ GUARDED_BY(log_state) = 0;
  std::uint32_t forgotten_ GUARDED_BY(log_state) = 0;  // calls of forget_positions
  RecentBatches::Link newest_ GUARDED_BY(log_state);   // the last batch of the active segment
};

}  // namespace barnabas::storage
