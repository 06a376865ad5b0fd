#include <algorithm>
#include <map>

#include "common/resources/large_work.h"
#include "services/admin/cluster/paging/record_place.h"
#include "services/admin/cluster/paging/record_reader.h"

namespace barnabas::services::cluster {
namespace {

// A search counts at least this much for a partition that it reads, which bounds the number of its requests.
constexpr std::int64_t kSearchedPartitionBytes = 64 << 10;

// Decodes the record, and returns whether it matches. Subtracts its size, at least `least_bytes`, from
// `budget`.
bool sift(const RecordQuery& query, Record& record, std::int64_t least_bytes, std::int64_t& budget) {
  const RecordSearch& search = *query.search;
  const bool is_in_span = search.has_in_span(record);
  if (is_in_span && query.decode && !query.decode(record)) budget = 0;
  budget -= std::max(least_bytes, content_bytes(record));
  if (!is_in_span || (search.matches && !search.matches(record))) return false;
  if (query.add_fields) query.add_fields(record);
  return true;
}

Outcome<RecordPage> search_by_partition(std::span<const ReadablePartition> logs, const RecordQuery& query) {
  const RecordSearch& search = *query.search;
  RecordPage page;
  std::int64_t bytes_left = search.scan_bytes, room = query.max_bytes;
  const auto is_full = [&] { return room <= 0 || std::ssize(page.records) >= query.limit; };
  for (const ReadablePartition& one : logs) {
    const std::int64_t end = one.log->last_stable_offset(), begin = std::min(one.log->start_offset(), end);
    std::int64_t next = one.partition < search.partition ? end : begin;
    if (one.partition == search.partition) next = std::clamp(search.offset, begin, end);
    if (next < end && bytes_left > 0 && !is_full()) {
      std::int64_t unread = bytes_left, undecoded = bytes_left;
      const auto reached = walk_committed(*one.log, next, end, unread, [&](const CommittedRecord& seen) {
        Record record = copy_of(seen);
        record.partition = one.partition;
        const bool matches =
            sift(query, record, static_cast<std::int64_t>(seen.content.size_in_bytes), undecoded);
        if (matches && search.only_counts) {
          ++page.matches_count;
        } else if (matches) {
          room -= content_bytes(record);
          page.records.push_back(std::move(record));
        }
        return undecoded <= 0 || is_full() ? WalkOn::kEndHere : WalkOn::kNext;
      });
      if (!reached) return unexpected(reached.error());
      next = *reached;
      bytes_left = std::min({unread, undecoded, bytes_left - kSearchedPartitionBytes});
    }
    page.partitions.push_back({one.partition, begin, end, next});
  }
  return page;
}

// Merges the partitions, the newest records first. A log can only be read forwards, so each step reads one
// piece from the end of the partition with the newest unsearched records, and searches that piece in reverse.
// Only this piece and one page of matches are in memory. A record that is newer than a later one of its
// partition counts as if it had the time of that one. For the oldest records first, the same runs on a mirror
// image of all offsets and times. Used by one thread, for one request.
class MergedSearch {
 public:
  MergedSearch(std::span<const ReadablePartition> logs, const RecordQuery& query)
      : query_(query),
        is_mirrored_(query.search->order == RecordSearch::Order::kOldest),
        unread_(query.search->scan_bytes),
        undecoded_(unread_) {
    const auto* start = std::get_if<FromOffsets>(&query.start);
    for (const ReadablePartition& one : logs) {
      OffsetRange range{one.log->start_offset(), one.log->last_stable_offset()};
      if (start != nullptr && rests_.size() < start->offsets.size())
        range.earliest_offset = std::max(range.earliest_offset, start->offsets[rests_.size()]);
      range.earliest_offset = std::min(range.earliest_offset, range.latest_offset);
      const auto [begin, end] = mirrored(range);
      rests_.push_back({one.log.get(), {one.partition, begin, end, begin}, {INT64_MAX, rests_.size(), end}});
    }
  }

  Outcome<RecordPage> read() {
    for (Rest* rest = newest(); rest != nullptr && !is_done(rest->bound); rest = newest())
      if (auto stepped = step(*rest); !stepped) return unexpected(std::move(stepped.error()));
    // Unsearched records of other partitions may come before these matches.
    if (const Rest* rest = newest())
      while (!kept_.empty() && kept_.begin()->first < rest->bound) leave_oldest();
    RecordPage page;
    for (auto one = kept_.rbegin(); one != kept_.rend(); ++one)
      page.records.push_back(std::move(one->second));
    for (const Rest& rest : rests_) {
      const auto [begin, end] = mirrored({rest.offsets.earliest_offset, rest.offsets.latest_offset});
      const std::int64_t next = std::max(rest.offsets.next_offset, rest.bound.offset);
      page.partitions.push_back({rest.offsets.partition, begin, end, is_mirrored_ ? -next : next});
    }
    return page;
  }

 private:
  static constexpr std::int64_t kPieceBytes = 512 << 10, kMaxPieceBytes = 4 << 20;
  static constexpr std::int64_t kRecordBytes = 64;  // counted besides the content
  static constexpr std::int64_t kMaxWidth = std::int64_t{1} << 40;
  static constexpr int kStepsToMaxWidth = 20;

  // The unsearched part of a partition.
  struct Rest {
    const ReadableLog* log;
    PartitionOffsets offsets;  // next_offset follows the matches that are left to the next page
    RecordPlace bound;         // above all its records
    bool knows_time = false;   // of its last record
    std::int64_t width = 4;    // of the next piece, in offsets
  };

  // Of a time or an offset, and of a range of offsets. Each is its own inverse.
  std::int64_t mirrored(std::int64_t number) const { return is_mirrored_ ? ~number : number; }
  OffsetRange mirrored(OffsetRange range) const {
    return is_mirrored_ ? OffsetRange{-range.latest_offset, -range.earliest_offset} : range;
  }

  Rest* newest() {
    Rest* found = nullptr;
    for (Rest& rest : rests_)
      if (rest.bound.offset > rest.offsets.earliest_offset && (found == nullptr || found->bound < rest.bound))
        found = &rest;
    return found;
  }

  // Whether no record below `bound` can be in this page.
  bool is_done(const RecordPlace& bound) const {
    if (has_moved_ && (unread_ <= 0 || undecoded_ <= 0)) return true;
    if (floor_ && bound <= *floor_) return true;
    return std::ssize(kept_) >= query_.limit && bound <= kept_.begin()->first;
  }

  Outcome<void> step(Rest& rest) {
    const std::int64_t to = rest.bound.offset, from = std::max(rest.offsets.earliest_offset, to - rest.width);
    std::vector<Record> piece;
    std::int64_t room = kMaxPieceBytes, held = 0;
    const OffsetRange wanted = mirrored({from, to});
    const auto reached = walk_committed(
        *rest.log, wanted.earliest_offset, wanted.latest_offset, room, [&](const CommittedRecord& seen) {
          held += kRecordBytes + content_bytes(piece.emplace_back(copy_of(seen)));
          LargeWork::note(4 * static_cast<std::size_t>(held));
          return held > kMaxPieceBytes ? WalkOn::kEndHere : WalkOn::kNext;
        });
    if (!reached) return unexpected(reached.error());
    // Every page must learn the time of each partition, so that read is free.
    if (rest.knows_time || piece.empty()) unread_ -= kMaxPieceBytes - room;
    if (*reached < wanted.latest_offset && to - from > 1) {
      rest.width = std::max<std::int64_t>((to - from) / 4, 1);
      return {};
    }
    // Markers, aborted records and compaction leave gaps of unknown size.
    rest.width =
        std::clamp<std::int64_t>(held == 0 ? rest.width * 4 : (to - from) * kPieceBytes / held, 1, kMaxWidth);
    if (is_mirrored_) std::ranges::reverse(piece);
    if (!rest.knows_time && !piece.empty()) {
      rest.knows_time = true;
      rest.bound = {mirrored(piece.back().timestamp_ms), rest.bound.range, mirrored(piece.back().offset) + 1};
      return {};
    }
    // The next page begins with a narrow piece again, so a page must not end early within a gap.
    has_moved_ = has_moved_ || !piece.empty() || ++empty_pieces_ == kStepsToMaxWidth;
    if (search(rest, piece)) rest.bound.offset = from;
    return {};
  }

  // Returns false if a part of the piece is left.
  bool search(Rest& rest, std::vector<Record>& piece) {
    for (auto record = piece.rbegin(); record != piece.rend(); ++record) {
      rest.bound.time_ms = std::min(rest.bound.time_ms, mirrored(record->timestamp_ms));
      rest.bound.offset = mirrored(record->offset) + 1;
      if (undecoded_ <= 0 || (floor_ && rest.bound <= *floor_)) return false;
      --rest.bound.offset;
      record->partition = rest.offsets.partition;
      if (!sift(query_, *record, 1, undecoded_)) continue;
      bytes_ += content_bytes(*record);
      kept_.emplace(rest.bound, std::move(*record));
      while (std::ssize(kept_) > query_.limit || (bytes_ > query_.max_bytes && kept_.size() > 1))
        leave_oldest();
    }
    return true;
  }

  // Leaves the oldest match, and all that is older, to the next page.
  void leave_oldest() {
    const auto& [place, record] = *kept_.begin();
    std::int64_t& next = rests_[place.range].offsets.next_offset;
    next = std::max(next, place.offset + 1);
    floor_ = std::max(floor_.value_or(place), place);
    bytes_ -= content_bytes(record);
    kept_.erase(kept_.begin());
  }

  const RecordQuery& query_;
  const bool is_mirrored_;
  std::vector<Rest> rests_;
  std::map<RecordPlace, Record> kept_;
  std::optional<RecordPlace> floor_;  // the newest match that is left to the next page
  std::int64_t bytes_ = 0;            // of the records in kept_
  std::int64_t unread_, undecoded_;   // what is left of scan_bytes
  bool has_moved_ = false;            // far enough for one page
  int empty_pieces_ = 0;
};

}  // namespace

Result<RecordPage, ClusterError> search_page(std::span<const ReadablePartition> logs,
                                             const RecordQuery& query) {
  return query.search->order == RecordSearch::Order::kPartition ? search_by_partition(logs, query)
                                                                : MergedSearch(logs, query).read();
}

}  // namespace barnabas::services::cluster
