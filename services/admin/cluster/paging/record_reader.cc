#include "services/admin/cluster/paging/record_reader.h"

#include <algorithm>
#include <map>

#include "common/resources/large_work.h"
#include "common/strings/text.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/paging/record_tail.h"

namespace barnabas::services::cluster {
namespace {

using protocol::ErrorCode;
using PageResult = Result<RecordPage, ClusterError>;
using Failure = std::optional<ClusterError>;

constexpr std::int64_t kMaxPageScanBytes = 64 << 20;  // for one page
// Each partition is read at least once for a page, and its offset is part of the link to the next page.
constexpr std::size_t kMaxMergedPartitions = 1000;

// Fills one page. Reads the partitions one after the other and keeps only the first records of all of them
// that fit, so that a thousand partitions need no more memory than one. Used by one thread, for one request.
class PageReader {
 public:
  PageReader(std::span<const ReadablePartition> logs, const RecordQuery& query) : query_(query) {
    ranges_.reserve(logs.size());
    for (const auto& [partition, log] : logs)
      ranges_.push_back({log.get(), {partition, log->start_offset(), log->last_stable_offset()}});
  }

  PageResult read() {
    if (auto failure = std::visit([this](const auto& from) { return find(from); }, query_.start))
      return unexpected(std::move(*failure));
    for (std::size_t number = 0; number < ranges_.size() && !is_stuck(); ++number)
      if (auto failure = add(number)) return unexpected(std::move(*failure));
    RecordPage page;
    page.records.reserve(kept_.size());
    for (auto& [place, record] : kept_) page.records.push_back(std::move(record));
    for (const PartitionRange& range : ranges_) page.partitions.push_back(range.offsets);
    return page;
  }

 private:
  Failure find(const FromOffsets& from) {
    if (from.offsets.size() > ranges_.size())
      return cluster_error(
          ErrorCode::kInvalidRequest,
          concat("There are ", from.offsets.size(), " offsets for ", ranges_.size(), " partitions."));
    for (std::size_t number = 0; number < ranges_.size(); ++number) {
      auto& [partition, earliest, latest, next] = ranges_[number].offsets;
      const std::int64_t wanted = number < from.offsets.size() ? from.offsets[number] : 0;
      if (wanted > latest) return cluster_error(ErrorCode::kOffsetOutOfRange);
      next = std::max(wanted, earliest);
    }
    return std::nullopt;
  }
  Failure find(const FromTime& from) {
    for (PartitionRange& range : ranges_) {
      const auto found = range.log->offset_at(from.timestamp_ms);
      if (!found) return found.error();
      const std::int64_t latest = range.offsets.latest_offset;
      range.offsets.next_offset = *found ? std::min(**found, latest) : latest;
    }
    return std::nullopt;
  }
  Failure find(const FromTail& from) {
    if (from.count <= kMaxTail) {
      if (auto failure = find_tail(ranges_, from.count, bytes_left_)) return failure;
    } else if (ranges_.size() > 1) {
      return cluster_error(ErrorCode::kInvalidRequest,
                           concat("'tail' can be at most ", kMaxTail,
                                  " for several partitions. Select one with 'partition'."));
    }
    if (ranges_.size() != 1) return std::nullopt;
    // A tail of N records spans at least N offsets. This also sets the start if N was too large for a search.
    auto& [partition, earliest, latest, next] = ranges_.front().offsets;
    const std::int64_t held = std::max<std::int64_t>(latest - earliest, 0);
    const std::int64_t start = latest - std::min(from.count, held);
    next = from.count <= kMaxTail ? std::min(next, start) : start;
    return std::nullopt;
  }

  Failure add(std::size_t number) {
    PartitionOffsets& offsets = ranges_[number].offsets;
    RecordPlace place{.range = number};
    WalkOn on = WalkOn::kNext;
    const auto reached = walk_committed(*ranges_[number].log, offsets.next_offset, offsets.latest_offset,
                                        bytes_left_, [&](const CommittedRecord& record) {
                                          place.advance(record);
                                          return on = keep(place, record);
                                        });
    if (!reached) return reached.error();
    offsets.next_offset = *reached;
    // The read ended because `bytes_left_` is used up. The page must end here: the partition's unread records
    // come before newer ones of other partitions.
    if (on == WalkOn::kNext && *reached < offsets.latest_offset) {
      ++place.offset;
      end_at(place);
    }
    return std::nullopt;
  }

  WalkOn keep(const RecordPlace& place, const CommittedRecord& record) {
    if (end_ && place >= *end_) return WalkOn::kEndBefore;
    const bool is_last = kept_.empty() || kept_.rbegin()->first < place;
    if (is_last && is_full()) return WalkOn::kEndBefore;
    Record kept = copy_of(record);
    if (query_.decode) query_.decode(kept);
    kept.partition = ranges_[place.range].offsets.partition;
    if (query_.add_fields) query_.add_fields(kept);
    bytes_ += content_bytes(kept);
    LargeWork::note(4 * static_cast<std::size_t>(bytes_));  // the page is copied into JSON
    kept_.emplace(place, std::move(kept));
    while (static_cast<std::int64_t>(kept_.size()) > query_.limit ||
           (bytes_ > query_.max_bytes && kept_.size() > 1))
      end_at(RecordPlace(kept_.rbegin()->first));
    if (end_ && place >= *end_) return WalkOn::kEndBefore;
    return is_last && is_full() ? WalkOn::kEndHere : WalkOn::kNext;
  }

  bool is_full() const { return static_cast<std::int64_t>(kept_.size()) >= query_.limit; }
  // True if a partition must be read further before any record can be returned.
  bool is_stuck() const { return end_ && end_->time_ms == INT64_MIN; }

  // Ends the page before `place` and leaves later records to the next page.
  void end_at(const RecordPlace& place) {
    if (!end_ || place < *end_) end_ = place;
    while (!kept_.empty() && kept_.rbegin()->first >= place) {
      const auto last = std::prev(kept_.end());
      ranges_[last->first.range].offsets.next_offset = last->first.offset;
      bytes_ -= content_bytes(last->second);
      kept_.erase(last);
    }
  }

  const RecordQuery& query_;
  std::vector<PartitionRange> ranges_;
  std::map<RecordPlace, Record> kept_;
  std::optional<RecordPlace> end_;
  std::int64_t bytes_ = 0;  // of the records in kept_
  std::int64_t bytes_left_ = kMaxPageScanBytes;
};

}  // namespace

Result<std::int32_t, ClusterError> last_merged_partition(std::size_t partitions) {
  if (partitions <= kMaxMergedPartitions) return static_cast<std::int32_t>(partitions) - 1;
  return refuse(ErrorCode::kInvalidRequest,
                concat("The topic has ", partitions, " partitions, but at most ", kMaxMergedPartitions,
                       " can be read together. Select one with 'partition'."));
}

Result<RecordPage, ClusterError> read_page(std::span<const ReadablePartition> logs,
                                           const RecordQuery& query) {
  return PageReader(logs, query).read();
}

}  // namespace barnabas::services::cluster
