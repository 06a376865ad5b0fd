#include "services/admin/cluster/paging/record_tail.h"

#include <deque>
#include <set>

namespace barnabas::services::cluster {
namespace {

using Places = std::deque<RecordPlace>;

// Records of several producers can be slightly out of order. The time that counts for the first record of a
// tail therefore depends on a few records before it (see RecordPlace).
constexpr std::size_t kContextRecords = 16;

// Collects the newest records of all partitions, one partition after the other.
class TailSearch {
 public:
  TailSearch(std::int64_t count, std::int64_t& bytes_left)
      : count_(static_cast<std::size_t>(count)), bytes_left_(bytes_left) {}

  std::optional<ClusterError> add(const PartitionRange& range, std::size_t number) {
    const auto begin = first_that_counts(range);
    if (!begin) return begin.error();
    auto last = last_records(range, *begin);
    if (!last) return last.error();
    std::int64_t time_ms = INT64_MIN;
    for (RecordPlace& place : *last) {
      place.range = number;
      place.time_ms = time_ms = std::max(time_ms, place.time_ms);
    }
    newest_.insert(last->begin(), last->end());
    while (newest_.size() > count_) newest_.erase(newest_.begin());
    return std::nullopt;
  }
  const std::set<RecordPlace>& newest() const { return newest_; }

 private:
  // Once enough records are found, finds the first offset that can be newer than the oldest of them, using
  // the time index.
  Result<std::int64_t, ClusterError> first_that_counts(const PartitionRange& range) const {
    const std::int64_t earliest = range.offsets.earliest_offset, latest = range.offsets.latest_offset;
    if (newest_.size() < count_) return earliest;
    const auto found = range.log->offset_at(newest_.begin()->time_ms);
    if (!found) return unexpected(found.error());
    return *found ? std::max(**found, earliest) : latest;
  }

  // Returns the last records with their own timestamps. A log can only be read forwards, and markers, aborted
  // records and compaction leave gaps of unknown size. So this reads from the end in pieces of growing size.
  Result<Places, ClusterError> last_records(const PartitionRange& range, std::int64_t begin) {
    const std::size_t wanted = count_ + kContextRecords;
    const std::int64_t end = range.offsets.latest_offset;
    Places found;
    std::int64_t to = end;
    for (std::int64_t width = 1; to > begin && found.size() < wanted; width *= 4) {
      const auto missing = static_cast<std::int64_t>(wanted - found.size());
      const bool has_gaps = static_cast<std::int64_t>(found.size()) < end - to;
      const std::int64_t from = std::max(begin, to - (has_gaps ? width : std::min(width, missing)));
      Places piece;
      const auto reached = walk_committed(*range.log, from, to, bytes_left_, [&](const auto& record) {
        piece.push_back({.time_ms = record.timestamp_ms, .offset = record.offset});
        if (piece.size() > wanted) piece.pop_front();
        return WalkOn::kNext;
      });
      if (!reached) return unexpected(reached.error());
      if (*reached < to) break;  // read limit reached: use the records found so far
      found.insert(found.begin(), piece.begin(), piece.end());
      to = from;
    }
    return found;
  }

  const std::size_t count_;
  std::int64_t& bytes_left_;
  std::set<RecordPlace> newest_;
};

}  // namespace

std::optional<ClusterError> find_tail(std::span<PartitionRange> ranges, std::int64_t count,
                                      std::int64_t& bytes_left) {
  for (PartitionRange& range : ranges) range.offsets.next_offset = range.offsets.latest_offset;
  if (count == 0) return std::nullopt;
  TailSearch search(count, bytes_left);
  for (std::size_t number = 0; number < ranges.size(); ++number)
    if (auto failure = search.add(ranges[number], number)) return failure;
  for (const RecordPlace& place : search.newest()) {
    std::int64_t& next = ranges[place.range].offsets.next_offset;
    next = std::min(next, place.offset);
  }
  return std::nullopt;
}

}  // namespace barnabas::services::cluster
