// A point has all that a restore needs of one time, and names the packs with the records.
#pragma once

#include <set>

#include "storage/backup/runs.h"

namespace barnabas::storage {

// The time in which one broker is the keeper.
struct Term {
  std::int32_t line = 0;  // rises when the cluster has gone back to older disks
  std::int32_t leader_epoch = -1;

  static auto fields(auto& it) { return std::tie(it.line, it.leader_epoch); }
  auto operator<=>(const Term&) const = default;
};

// If a point is further in the future, a clock is or was wrong.
inline constexpr std::int64_t kMostClockErrorMs = 600'000;

// A listing shows all of this.
struct PointName {
  Term term;
  std::int64_t parent_ms = 0;  // of the point that the term has begun with
  std::int64_t time_ms = 0;    // Each point has a later one, so it also names the point.
  std::int64_t topics = 0, bytes = 0;
  std::int64_t ahead_ms = 0;  // by which `time_ms` is ahead of a wall clock that has gone back

  // What the keeper's wall clock has shown. People see and give this time.
  std::int64_t clock_ms() const { return time_ms - ahead_ms; }
  // Below the root of the backup. It sorts before the packs, so a copy in that order has all that it names.
  std::string key() const;
  static std::optional<PointName> parse(std::string_view key);
  static auto fields(auto& it) {
    return std::tie(it.term, it.parent_ms, it.time_ms, it.topics, it.bytes, it.ahead_ms);
  }
  auto operator<=>(const PointName&) const = default;
};

struct Point {
  struct Member {
    Writer writer;
    std::int64_t report = 0;        // the Report::number that the point has
    std::uint32_t next_series = 0;  // Later points may name this one, and those after it.
    static auto fields(auto& it) { return std::tie(it.writer, it.report, it.next_series); }
  };
  struct DeletedTopic {
    std::string name;
    std::int64_t deleted_ms = 0;  // All points before this time that know the topic have it.
    static auto fields(auto& it) { return std::tie(it.name, it.deleted_ms); }
  };

  std::int64_t interval_ms = 0, history_ms = 0;
  Buffer definitions;  // The broker defines their content, and that of the commits.
  std::map<Uuid, std::string> topics;
  std::map<Uuid, DeletedTopic> deleted;  // within the history
  std::map<PartitionById, BackedUpLog> logs;
  std::map<PartitionById, Buffer> commits;  // by the partition of their coordinator
  std::int64_t commits_ms = 0;              // The logs have all that was written before them.
  std::set<PartitionById> late;             // Their backup is overdue, and holds up the commits.
  std::map<std::int32_t, Member> members;   // by broker

  static auto fields(auto& it) {
    return std::tie(it.interval_ms, it.history_ms, it.definitions, it.topics, it.deleted, it.logs, it.commits,
                    it.commits_ms, it.late, it.members);
  }
};

// The series that a point and its successors may name. The collector deletes all others, and the keeper
// refuses them.
class LiveSeries {
 public:
  LiveSeries(const Point& point, std::int64_t time_ms);
  bool contains(const Series& series) const;

 private:
  std::set<Series> named_;
  std::map<Writer, std::uint32_t> next_series_;
  std::int64_t time_ms_;
};

// The keys below the root of one backup.
struct BackupListing {
  // Each continues the one before it. A former keeper may have written the others after it was replaced.
  std::vector<PointName> points, side_points;
  std::map<Series, std::set<std::uint32_t>> packs;
  std::vector<std::string> others;  // sorted

  void add(const std::string& key);
  // Call it after the last add().
  void sort();
  // The last point at or before the time, or null.
  const PointName* at(std::int64_t time_ms) const;
  // These two return the `time_ms` of a point, or -1. The first finds the highest clock_ms() up to this one.
  std::int64_t time_by_clock(std::int64_t clock_ms) const;
  // The oldest point that must stay for the history.
  std::int64_t oldest_kept(std::int64_t now_ms,
                           std::int64_t history_ms) const;  // The first pack of the run that the store lacks.
  std::optional<std::uint32_t> missing_pack(const Run& run) const;
};
// `folder` is empty for all, or kPointsFolder.
inline constexpr std::string_view kPointsFolder = "points/";
StoreResult<BackupListing> list_backup(ObjectStore& store, const std::string& root,
                                       std::string_view folder = {});

inline StoreResult<Point> load_point(ObjectStore& store, const std::string& root, const PointName& name) {
  return backup_codec::load<Point>(store, root + name.key());
}
// Passes over damaged points. Nullopt if none is left.
StoreResult<std::optional<std::pair<PointName, Point>>> load_last_point(ObjectStore& store,
                                                                        const std::string& root,
                                                                        std::span<const PointName> points);

}  // namespace barnabas::storage
