#include "storage/backup/points.h"

#include <algorithm>
#include <ranges>

#include "common/logging.h"

namespace barnabas::storage {
namespace {

const Logger points_logger("broker.Backup");

// Of "FOLDER/A-B-C/D". Empty unless all are numbers.
std::vector<std::int64_t> numbers_in_key(std::string_view key, std::string_view folder) {
  if (!key.starts_with(folder)) return {};
  std::string rest(key.substr(folder.size()));
  std::ranges::replace(rest, '/', '-');
  std::vector<std::int64_t> numbers;
  for (const std::string& word : split(rest, '-')) {
    const auto number = parse_number<std::int64_t>(word);
    if (!number) return {};
    numbers.push_back(*number);
  }
  return numbers;
}

}  // namespace

std::string PointName::key() const {
  return concat(kPointsFolder, term.line, '-', term.leader_epoch, '-', parent_ms, '-', time_ms, '-', topics,
                '-', bytes, ahead_ms == 0 ? "" : concat('-', ahead_ms));
}

std::optional<PointName> PointName::parse(std::string_view key) {
  const auto at = numbers_in_key(key, kPointsFolder);
  if (at.size() != 6 && at.size() != 7) return std::nullopt;
  const PointName name{{static_cast<std::int32_t>(at[0]), static_cast<std::int32_t>(at[1])},
                       at[2],
                       at[3],
                       at[4],
                       at[5],
                       at.size() == 7 ? at[6] : 0};
  return name.key() == key ? std::optional(name) : std::nullopt;
}

LiveSeries::LiveSeries(const Point& point, std::int64_t time_ms) : time_ms_(time_ms) {
  for (const auto& entry : point.logs)
    for (const Series& series : entry.second.series()) named_.insert(series);
  for (const auto& entry : point.members) next_series_[entry.second.writer] = entry.second.next_series;
}

bool LiveSeries::contains(const Series& series) const {
  const auto next = next_series_.find(series.writer);
  return named_.contains(series) ||
         (next != next_series_.end() ? series.number >= next->second : series.writer.joined_ms > time_ms_);
}

void BackupListing::add(const std::string& key) {
  if (const auto name = PointName::parse(key)) return points.push_back(*name);
  if (const auto at = numbers_in_key(key, "records/"); at.size() == 4) {
    const Series series{{at[0], static_cast<std::uint32_t>(at[1])}, static_cast<std::uint32_t>(at[2])};
    if (const auto pack = static_cast<std::uint32_t>(at[3]); series.key(pack) == key) {
      packs[series].insert(pack);
      return;
    }
  }
  others.push_back(key);
}

void BackupListing::sort() {
  std::ranges::sort(others);
  std::ranges::sort(points, std::greater());
  std::vector<PointName> chain;
  for (const PointName& name : points) {
    const PointName* next = chain.empty() ? nullptr : &chain.back();
    const bool continues =
        next == nullptr ||
        (name.time_ms < next->time_ms &&
         ((name.term == next->term && name.parent_ms == next->parent_ms) || name.time_ms <= next->parent_ms));
    (continues ? chain : side_points).push_back(name);
  }
  points.assign(chain.rbegin(), chain.rend());
}

const PointName* BackupListing::at(std::int64_t time_ms) const {
  const auto later = std::ranges::upper_bound(points, time_ms, {}, &PointName::time_ms);
  return later == points.begin() ? nullptr : &*std::prev(later);
}

std::int64_t BackupListing::time_by_clock(std::int64_t clock_ms) const {
  const PointName* best = nullptr;
  for (const PointName& name : points)
    if (name.clock_ms() <= clock_ms && (best == nullptr || name.clock_ms() >= best->clock_ms())) best = &name;
  return best == nullptr ? -1 : best->time_ms;
}

// Points of the future have no known age, and leave with a later one. The first young point ends the search,
// because the points after it only seem old if a clock was behind.
std::int64_t BackupListing::oldest_kept(std::int64_t now_ms, std::int64_t history_ms) const {
  std::int64_t time_ms = -1;
  for (const PointName& name : points) {
    if (name.clock_ms() <= now_ms - history_ms)
      time_ms = name.time_ms;
    else if (name.clock_ms() <= now_ms + kMostClockErrorMs)
      break;
  }
  return time_ms;
}

std::optional<std::uint32_t> BackupListing::missing_pack(const Run& run) const {
  const auto found = packs.find(run.series);
  if (found == packs.end()) return run.first;
  // Most series have no hole.
  const std::set<std::uint32_t>& present = found->second;
  if (*present.rbegin() + std::size_t{1} == present.size())
    return run.last < present.size() ? std::nullopt
                                     : std::optional(std::max(run.first, *present.rbegin() + 1));
  for (std::uint32_t pack = run.first; pack <= run.last; ++pack)
    if (!present.contains(pack)) return pack;
  return std::nullopt;
}

StoreResult<BackupListing> list_backup(ObjectStore& store, const std::string& root, std::string_view folder) {
  BackupListing listing;
  const auto listed = store.list(concat(root, folder), [&](const std::string& key) {
    if (key.starts_with(root)) listing.add(key.substr(root.size()));
  });
  if (!listed) return std::unexpected(listed.error());
  listing.sort();
  return listing;
}

StoreResult<std::optional<std::pair<PointName, Point>>> load_last_point(ObjectStore& store,
                                                                        const std::string& root,
                                                                        std::span<const PointName> points) {
  for (const PointName& name : points | std::views::reverse) {
    auto point = load_point(store, root, name);
    if (point) return std::pair(name, std::move(*point));
    if (point.error().kind != StoreError::Kind::kCorrupt) return std::unexpected(point.error());
    points_logger.warn(point.error().message, ", so the point before it is used");
  }
  return std::nullopt;
}

}  // namespace barnabas::storage
