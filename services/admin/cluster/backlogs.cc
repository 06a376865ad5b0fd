#include "services/admin/cluster/backlogs.h"

#include <algorithm>
#include <set>

#include "client/consumer/requests.h"
#include "common/clock.h"
#include "services/admin/cluster/records.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::cluster {

Outcome<ReadLogs> logs_of(Requester& requester, const GroupStates& groups) {
  std::set<std::string> names;
  for (const GroupState& group : groups)
    for (const GroupPosition& position : group.positions) names.insert(position.partition.topic);
  if (names.empty()) return ReadLogs();
  auto topics = find_topics(requester, {names.begin(), names.end()});
  if (!topics) return unexpected(topics.error());
  ReadLogs logs{std::move(*topics)};
  logs.leaders = leaders_of(logs.topics);
  std::pair<Offsets*, OffsetSearch> searches[] = {
      {&logs.starts, OffsetSearch(requester, logs.leaders, OffsetSearch::kEarliest, Isolation::kUncommitted)},
      {&logs.stable_ends,
       OffsetSearch(requester, logs.leaders, OffsetSearch::kLatest, Isolation::kCommitted)},
      {&logs.ends, OffsetSearch(requester, logs.leaders, OffsetSearch::kLatest, Isolation::kUncommitted)}};
  for (auto& [offsets, search] : searches) {
    auto found = search.get();
    if (!found) return unexpected(found.error());
    *offsets = std::move(*found);
  }
  return logs;
}

namespace {

std::vector<Backlog> partitions_of(const GroupState& group, ReadLogs& logs) {
  std::map<TopicPartition, Backlog> all;
  std::set<std::string> names;
  for (const GroupPosition& one : group.positions) {
    all[one.partition] = {one.partition, one.offset, one.end, one.lag};
    names.insert(one.partition.topic);
  }
  for (const std::string& name : names) {
    const auto topic = std::ranges::lower_bound(logs.topics, name, {}, &Topic::name);
    if (topic == logs.topics.end() || topic->name != name) continue;
    for (const Partition& partition : topic->partitions) {
      const TopicPartition own{name, partition.index};
      const auto end = logs.ends.find(own);
      const bool is_known = end != logs.ends.end();
      const std::int64_t held = is_known ? std::max<std::int64_t>(end->second - logs.starts[own], 0) : 0;
      if (is_known && held == 0 && !all.contains(own)) continue;
      Backlog& backlog = all.try_emplace(own, Backlog{own}).first->second;
      const std::int64_t stable_end = logs.stable_ends[own];
      if (is_known && stable_end < end->second && (backlog.lacks_offset() || *backlog.offset >= stable_end))
        backlog.held_at = partition.leader;
      // The lag that a share group's coordinator reports has the deleted offsets until the next fetch.
      if (is_known && backlog.lag > held) backlog.lag = held;
      if (!is_known || !backlog.lacks_offset()) continue;
      backlog.lag = held;
      if (!backlog.offset) backlog.end = end->second;
    }
  }
  std::vector<Backlog> sorted;
  for (auto& [partition, backlog] : all) sorted.push_back(std::move(backlog));
  return sorted;
}

// Reads the next records of groups, each only once, until its time is over.
class NextRecords {
 public:
  NextRecords(const Requester& requester, ReadLogs& logs, std::chrono::milliseconds timeout)
      : requester_(requester.within(timeout)),
        logs_(logs),
        end_(std::chrono::steady_clock::now() + timeout) {}

  void add_ages(std::span<Backlog* const> backlogs) {
    constexpr std::size_t kAtOnce = 64;
    for (std::size_t i = 0; i < backlogs.size(); ++i) {
      if (i % kAtOnce == 0) begin_loads(backlogs.subspan(i, std::min(kAtOnce, backlogs.size() - i)));
      add_age(*backlogs[i]);
    }
  }

 private:
  std::int64_t next_of(const Backlog& backlog) {
    return std::max(backlog.lacks_offset() ? 0 : *backlog.offset, logs_.starts[backlog.partition]);
  }

  // Lets the leaders load records from their object store side by side. In series, a few would take all the
  // time.
  void begin_loads(std::span<Backlog* const> backlogs) {
    if (std::chrono::steady_clock::now() >= end_) return;
    Offsets wanted;
    for (const Backlog* one : backlogs)
      if (!known_.contains({one->partition, next_of(*one)})) wanted.emplace(one->partition, next_of(*one));
    std::map<std::int32_t, client::AskedPartitions> by_leader;
    for (const auto& [name, offset] : wanted)
      if (const auto leader = logs_.leaders.find(name); leader != logs_.leaders.end())
        by_leader[leader->second].push_back({name, {leader->second}, {offset}});
    for (const auto& [leader, asked] : by_leader)
      if (asked.size() > 1)
        client::fetch_records(requester_.admin(), asked, {.committed_only = true, .partition_bytes = 1},
                              [](const auto&) {});
  }

  void add_age(Backlog& backlog) {
    const TopicPartition& name = backlog.partition;
    if (!logs_.leaders.contains(name)) return;
    const std::int64_t next = next_of(backlog);
    const std::int64_t stable_end = logs_.stable_ends[name];
    auto known = known_.find({name, next});
    if (known == known_.end()) {
      if (std::chrono::steady_clock::now() >= end_) return;
      known = known_
                  .emplace(std::pair(name, next),
                           first_timestamp(requester_, name, logs_.leaders[name], {next, stable_end}))
                  .first;
    }
    if (!known->second) return;
    const std::optional<std::int64_t> timestamp_ms = *known->second;
    if (timestamp_ms >= 0) backlog.age_ms = std::max<std::int64_t>(now_ms_ - *timestamp_ms, 0);
    if (timestamp_ms) return;
    backlog.age_ms = 0;
    if (stable_end >= backlog.end) backlog.lag = 0;  // only markers and aborted records are left
  }

  Requester requester_;
  ReadLogs& logs_;
  const Time end_;
  const std::int64_t now_ms_ = SystemClock().wall_ms();
  std::map<std::pair<TopicPartition, std::int64_t>, Outcome<std::optional<std::int64_t>>> known_;
};

}  // namespace

BacklogSum sum_of_backlogs(std::span<const Backlog> partitions) {
  if (partitions.empty()) return {};
  BacklogSum sum{0, 0, 0};
  for (const Backlog& one : partitions) {
    sum.lag = sum.lag && one.lag ? std::optional(*sum.lag + *one.lag) : std::nullopt;
    sum.age_ms = sum.age_ms && one.age_ms ? std::max(sum.age_ms, one.age_ms) : std::nullopt;
    if (one.lacks_offset()) sum.lag_without_offset += one.lag.value_or(0);
  }
  return sum;
}

Outcome<std::vector<GroupBacklog>> backlogs_of(Requester& requester, GroupStates groups, Ages ages,
                                               std::chrono::milliseconds timeout) {
  auto logs = logs_of(requester, groups);
  if (!logs) return unexpected(logs.error());
  std::vector<GroupBacklog> all;
  for (GroupState& group : groups) {
    std::vector<Backlog> partitions = partitions_of(group, *logs);
    all.push_back({std::move(group.info), std::move(partitions)});
  }
  std::vector<Backlog*> unread;
  for (GroupBacklog& group : all)
    for (Backlog& backlog : group.partitions) {
      if (backlog.lag == 0) backlog.age_ms = 0;
      if (backlog.lag > 0 && (ages == Ages::kIncluded || backlog.lacks_offset())) unread.push_back(&backlog);
    }
  NextRecords(requester, *logs, timeout).add_ages(unread);
  return all;
}

SampledLags lags_of(const GroupStates& groups, ReadLogs& logs) {
  SampledLags lags;
  for (const GroupState& group : groups) {
    if (group.positions.empty()) continue;
    const std::vector<Backlog> partitions = partitions_of(group, logs);
    lags.of_groups[group.info.group_id] = sum_of_backlogs(partitions).lag;
    for (const Backlog& one : partitions)
      if (one.lag > 0) lags.of_partitions.emplace_back(lag_key(group.info.group_id, one.partition), *one.lag);
  }
  std::ranges::sort(lags.of_partitions);
  return lags;
}

std::optional<std::int64_t> catch_up_ms(std::optional<std::int64_t> lag,
                                        std::span<const HistoryPoint> points) {
  constexpr std::ptrdiff_t kStandstill = 3;  // samples
  constexpr double kMaxMs = 1e15;
  if (!lag || *lag == 0) return lag;
  if (points.empty() || !points.back().lag) return std::nullopt;
  const HistoryPoint& last = points.back();
  // Of equal peaks, the fall begins at the last one.
  const HistoryPoint* peak = &points[points.size() - std::min(points.size(), History::kPartitionSamples)];
  for (const HistoryPoint& point : std::span(peak, &last + 1))
    if (point.lag >= peak->lag) peak = &point;
  if (peak == &last || last.time_ms <= peak->time_ms) return std::nullopt;
  if (&last - peak > kStandstill && (&last - kStandstill)->lag <= last.lag) return std::nullopt;
  const double ms_per_offset =
      static_cast<double>(last.time_ms - peak->time_ms) / static_cast<double>(*peak->lag - *last.lag);
  return static_cast<std::int64_t>(std::clamp(static_cast<double>(*lag) * ms_per_offset, 1.0, kMaxMs));
}

}  // namespace barnabas::services::cluster
