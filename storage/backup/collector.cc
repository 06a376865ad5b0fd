#include "storage/backup/collector.h"

#include <algorithm>

#include "storage/backup/first_format.h"

namespace barnabas::storage {
namespace {

// Returns the series that have had deleted records.
std::set<Series> drop_deleted_runs(Point& point, const Point& now) {
  std::set<Series> touched;
  for (auto& [id, log] : point.logs) {
    const std::int64_t start = now.logs.contains(id) ? now.logs.at(id).start : INT64_MAX;
    for (const Run& run : log.runs)
      if (run.start < start) touched.insert(run.series);
    std::erase_if(log.runs, [start](const Run& run) { return run.end <= start; });
  }
  return touched;
}

}  // namespace

// A series that one point has dropped returns in no later one. So the oldest kept point decides alone.
StoreResult<std::vector<std::string>> find_expired(ObjectStore& store, const std::string& root,
                                                   const BackupListing& listing, const Expiry& expiry) {
  const auto later = std::ranges::upper_bound(listing.points, expiry.from_ms, {}, &PointName::time_ms);
  auto found = load_last_point(store, root, {listing.points.begin(), later});
  if (!found) return std::unexpected(found.error());
  std::vector<std::string> keys;
  if (!*found) return keys;
  auto& [oldest, point] = **found;
  for (const auto* names : {&listing.points, &listing.side_points})
    for (const PointName& name : *names)
      if (name.time_ms < oldest.time_ms) keys.push_back(name.key());
  const bool is_stuck = expiry.unsaved != nullptr && oldest == listing.points.back();
  std::set<Series> given_up = is_stuck ? drop_deleted_runs(point, *expiry.unsaved) : std::set<Series>();
  if (expiry.history_ms >= point.history_ms) given_up.clear();
  const LiveSeries live(point, oldest.time_ms);
  std::set<Series> drafted;
  if (is_stuck)
    for (const auto& entry : expiry.unsaved->logs)
      for (const Series& series : entry.second.series()) drafted.insert(series);
  for (const auto& [series, packs] : listing.packs)
    if (given_up.contains(series) || (!live.contains(series) && !drafted.contains(series)))
      for (const std::uint32_t pack : packs) keys.push_back(series.key(pack));
  // Until all partitions have answered once, a restore takes some of them from the first format.
  if (point.commits_ms > 0)
    std::ranges::copy_if(listing.others, std::back_inserter(keys), is_of_first_format);
  return keys;
}

std::string describe_expired(const BackupListing& listing, const Point& newest, std::int64_t from_ms) {
  const PointName* oldest = listing.at(from_ms);
  if (oldest == nullptr || oldest == listing.points.data()) return {};
  std::string topics;
  for (const auto& [id, topic] : newest.deleted)
    if (topic.deleted_ms <= oldest->time_ms) topics += (topics.empty() ? "" : ", ") + topic.name;
  return concat("the oldest ", oldest - listing.points.data(), " of ", listing.points.size(),
                " points, with the records that only they have",
                topics.empty() ? "" : ", and the last copies of these deleted topics: ", topics);
}

}  // namespace barnabas::storage
