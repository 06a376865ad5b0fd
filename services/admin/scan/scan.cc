#include "services/admin/scan/scan.h"

#include <algorithm>

#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::scan {
namespace {

using Order = RecordSearch::Order;

// By partition, a cursor is "PARTITION-OFFSET", and may have the end of each partition. For merged
// partitions, it is "mSEARCHED" with the position in each. These offsets follow dots, and must fit into the
// head of a request.
constexpr std::size_t kMaxKeptEnds = 1000;
constexpr std::chrono::seconds kTransactionPatience(10);

std::string ends_text(const RecordPage& page, std::int64_t PartitionOffsets::* end) {
  std::string text;
  if (page.partitions.size() > kMaxKeptEnds) return text;
  for (const PartitionOffsets& partition : page.partitions) text += concat('.', partition.*end);
  return text;
}

void note_merged(const RecordSearch& search, const RecordPage& page, ScanPage& scanned) {
  std::int64_t left = 0;
  scanned.total_offsets = search.searched_offsets;
  for (const auto& [partition, earliest, latest, next] : page.partitions) {
    scanned.total_offsets += latest - earliest;
    left += search.order == Order::kNewest ? next - earliest : latest - next;
  }
  scanned.searched_offsets = scanned.total_offsets - left;
  if (left > 0)
    scanned.cursor = concat('m', scanned.searched_offsets, ends_text(page, &PartitionOffsets::next_offset));
}

void note_by_partition(const RecordSearch& search, const RecordPage& page, ScanUse use, ScanPage& scanned) {
  const std::string ends = use == ScanUse::kTransfer ? ends_text(page, &PartitionOffsets::latest_offset) : "";
  scanned.first_cursor = concat(search.partition, '-', search.offset, ends);
  for (const PartitionOffsets& partition : page.partitions) {
    scanned.searched_offsets += partition.next_offset - partition.earliest_offset;
    scanned.total_offsets += partition.latest_offset - partition.earliest_offset;
    if (!scanned.cursor && partition.next_offset < partition.latest_offset)
      scanned.cursor = concat(partition.partition, '-', partition.next_offset, ends);
  }
}

}  // namespace

std::vector<QueryParameter> scan_parameters(std::initializer_list<QueryParameter> more) {
  std::vector<QueryParameter> all{
      kFilterText,
      kFilterParts,
      kFilterIgnoresCase,
      kFilterCondition,
      {"partition", "integer", "The partition; all by default."},
      kFirstOffset,
      {"time", "string", "Only records with this timestamp or a later one."},
      kEndTime,
      {"cursor", "string", "Continue here; from the previous response."},
      {"scan_bytes", "integer", "End a page after so many bytes: 16 MiB by default, at most 256 MiB."},
      kAllowIncomplete,
      kDecodeForFilters,
      kKeyFormat,
      kValueFormat};
  all.insert(all.end(), more);
  return all;
}

bool move_to_cursor(RecordQuestion& question, std::string_view cursor) {
  const std::vector<std::string> parts = split(cursor, '.');
  if (parts.empty()) return false;
  bool is_valid = true;
  const auto number = [&is_valid](std::string_view text, std::int64_t most) {
    const std::int64_t found = parse_number<std::int64_t>(text).value_or(-1);
    is_valid = is_valid && found >= 0 && found <= most;
    return found;
  };
  std::vector<std::int64_t> offsets;
  for (std::size_t at = 1; at < parts.size(); ++at) offsets.push_back(number(parts[at], INT64_MAX));
  RecordSearch& search = question.search;
  if (search.order == Order::kOldest)
    question.query.start = FromOffsets{std::move(offsets)};
  else
    question.query.end_offsets = std::move(offsets);
  if (search.order != Order::kPartition) {
    search.searched_offsets = number(parts[0].starts_with('m') ? parts[0].substr(1) : "", INT64_MAX / 2);
    return is_valid;
  }
  const std::vector<std::string> place = split(parts[0], '-');
  if (place.size() != 2) return false;
  search.partition = static_cast<std::int32_t>(number(place[0], INT32_MAX));
  search.offset = number(place[1], INT64_MAX);
  return is_valid;
}

// The ends are read once, so that transactions that begin meanwhile do not count.
std::int64_t hidden_offsets(Job& job, const RecordQuestion& question) {
  const RecordQuery& query = question.query;
  if (!query.end_offsets.empty()) return 0;
  using cluster::Isolation;
  using cluster::OffsetSearch;
  cluster::Leaders leaders = cluster::leaders_of(job.call(cluster::find_topics, std::vector{query.topic}));
  if (query.partition)
    std::erase_if(leaders, [&query](const auto& one) { return one.first.partition != *query.partition; });
  const auto offsets_at = [&](std::int64_t timestamp_ms, Isolation isolation) {
    return job.take(OffsetSearch(job.requester, leaders, timestamp_ms, isolation).get());
  };
  cluster::Offsets ends = offsets_at(OffsetSearch::kLatest, Isolation::kUncommitted), starts;
  if (const auto time_ms = question.search.time_ms) {
    starts = offsets_at(std::max<std::int64_t>(*time_ms, 0), Isolation::kUncommitted);
    starts.insert(ends.begin(), ends.end());
  }
  for (Requester patience = job.requester.within(kTransactionPatience);;) {
    std::int64_t count = 0;
    for (const auto& [partition, stable] : offsets_at(OffsetSearch::kLatest, Isolation::kCommitted))
      count += std::max<std::int64_t>(
          ends[partition] - std::max({stable, starts[partition], question.search.first_offset}), 0);
    if (count == 0 || question.allows_incomplete) return count;
    if (patience.pause()) continue;
    job.refuse(concat("Open transactions hide the last ", count, count == 1 ? " offset" : " offsets",
                      ". Repeat this when they have ended.", kIncompleteHint));
    return count;
  }
}

Outcome<ScanPage> scan_page(Job& job, const RecordQuestion& question, ScanUse use) {
  RecordQuery query = question.query;
  query.search = question.search;
  query.search->refuses_holes = use == ScanUse::kTransfer && !question.allows_incomplete;
  auto page = read_decoded(job, std::move(query));
  if (!page) return unexpected(std::move(page.error()));
  auto filter_error = take_filter_error(question, *page);
  if (!filter_error) return unexpected(std::move(filter_error.error()));
  ScanPage scanned{.records = std::move(page->records),
                   .matches_count = page->matches_count,
                   .decoding_error = std::move(*filter_error)};
  if (question.search.order != Order::kPartition)
    note_merged(question.search, *page, scanned);
  else
    note_by_partition(question.search, *page, use, scanned);
  return scanned;
}

}  // namespace barnabas::services::scan
