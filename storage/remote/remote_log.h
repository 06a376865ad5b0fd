// The remote segments of one partition, and which of them belong to this replica's log.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "common/mutex.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::storage {

// The times at which a deletion may have begun, so that it can end now.
struct Released {
  std::int64_t until_ms = INT64_MAX;
  std::int64_t from_ms = INT64_MAX;  // These are of a clock that has run ahead.
  bool has(std::int64_t time_ms) const { return time_ms <= until_ms || time_ms >= from_ms; }
};

// Segments of different leaders may overlap, and after an unclean election some have other records than the
// log. The chain is a choice of copied segments that agree with the log's epochs, in the order of their
// offsets. It is kept between calls, so the work follows what has changed. Thread-safe; does no I/O.
class RemoteLog {
 public:
  explicit RemoteLog(RemotePartition partition) : partition_(std::move(partition)) {}
  const RemotePartition& partition() const { return partition_; }

  // --- the metadata ---

  // After kCopying, only id, state and time count. A state never goes back, so an event may be repeated.
  void apply(const RemoteSegment& event);
  // Older versions of Kafka do not say in the metadata that a segment has no aborted transactions.
  void note_no_aborts(const Uuid& id);
  SegmentState state_of(const Uuid& id) const;
  std::size_t size() const;
  // Up to 100 segments to delete: those whose deletion is `released`, copies that end at or
  // below `start`, and unfinished ones that end at or below `copied_end`.
  std::vector<RemoteSegment> garbage(std::int64_t start, std::int64_t copied_end,
                                     Released released = {}) const;
  // Returns, once, the latest segments that were deleted before their copy was finished.
  std::vector<RemoteSegment> take_abandoned();
  // The copied segments with this offset, also outside the chain; the latest epoch first.
  std::vector<RemoteSegment> all_with(std::int64_t offset) const;
  // The copied segment with the latest epoch and, among these, the highest end.
  std::optional<RemoteSegment> newest() const;

  // --- the chain ---

  // Brings the chain up to date for a log with these offsets and epochs.
  void align(std::int64_t start, std::int64_t end, const std::vector<EpochEntry>& epochs);
  // The first segment that ends after `offset`; it may begin after it, too.
  std::optional<RemoteSegment> at_or_after(std::int64_t offset) const;
  // The same among those that may have aborted transactions, or have a record of at least `timestamp`.
  std::optional<RemoteSegment> next_with_aborts(std::int64_t offset) const;
  std::optional<RemoteSegment> next_since(std::int64_t offset, std::int64_t timestamp) const;
  // The first offset from `offset` on that the chain lacks.
  std::int64_t covered_until(std::int64_t offset) const;
  // Of the records below `offset`. A part of a segment counts by its share of the offsets.
  std::int64_t bytes_below(std::int64_t offset) const;
  // The highest end of a copied segment that was deleted.
  std::int64_t deleted_end() const;

 private:
  struct Link {
    const RemoteSegment* segment = nullptr;
    std::int64_t from = 0;  // the first offset that no earlier link has
    // These cover the links up to this one, also dropped ones. They ascend, and so allow a binary search.
    std::int64_t bytes = 0;
    std::int64_t max_timestamp = -1;
    std::int32_t gaps = 0;
  };
  struct ByEnd {
    bool operator()(const RemoteSegment* left, const RemoteSegment* right) const;
  };
  using Ordered = std::set<const RemoteSegment*, ByEnd>;
  using Chain = std::deque<Link>;

  Chain::const_iterator link_after(std::int64_t offset) const REQUIRES(mutex_);
  void extend() const REQUIRES(mutex_);
  void unlink(const RemoteSegment& segment) REQUIRES(mutex_);
  void drop_links(std::size_t count) REQUIRES(mutex_);

  const RemotePartition partition_;
  mutable Mutex mutex_;
  std::unordered_map<Uuid, RemoteSegment> segments_ GUARDED_BY(mutex_);
  Ordered copied_ GUARDED_BY(mutex_);
  Ordered unfinished_ GUARDED_BY(mutex_);  // copies and deletions
  std::vector<RemoteSegment> abandoned_ GUARDED_BY(mutex_);
  std::int64_t deleted_end_ GUARDED_BY(mutex_) = 0;
  // An event may empty the chain. The next question builds it again.
  mutable Chain chain_ GUARDED_BY(mutex_);
  mutable Ordered linked_with_aborts_ GUARDED_BY(mutex_);
  std::int64_t aligned_start_ GUARDED_BY(mutex_) = 0;
  std::int64_t aligned_end_ GUARDED_BY(mutex_) = 0;
  std::vector<EpochEntry> aligned_epochs_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::storage
