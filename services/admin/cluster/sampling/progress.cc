#include "services/admin/cluster/sampling/progress.h"

#include <algorithm>
#include <utility>

namespace barnabas::services::cluster {
namespace {

constexpr std::int64_t kBacklogSamples = 6;
constexpr std::size_t kMaxLagPoints = 120;

struct ProgressStep {
  bool has_moved = false, is_behind = false;
  std::int64_t read = 0;
};

ProgressStep follow_partition(PartitionProgress& kept, const GroupPosition& now, OffsetRange readable,
                              bool is_share, std::int64_t time_ms) {
  // A share group moves on while it waits for the acknowledgement of its first record.
  ProgressStep step{now.offset != kept.offset || (is_share && now.lag < kept.reported_lag)};
  const std::int64_t was_next = kept.next();
  // An offset beyond the end was invalid, or belongs to an earlier topic of this name.
  if (now.offset && kept.offset && *now.offset < *kept.offset && *kept.offset <= now.end.value_or(0)) {
    kept.rewound_from = *kept.offset;
    kept.rewound_to = *now.offset;
    kept.rewound_ms = time_ms;
  }
  if (readable.earliest_offset < kept.lost_to) kept.lost_ms = 0;  // the topic was created again
  if (step.has_moved) {
    kept.waiting_ms = 0;
    kept.was_released = false;
  }
  // Perhaps only markers lay before the transaction that has ended. This counts once for each offset, because
  // some partitions always have an open transaction.
  if (kept.waiting_ms != 0 && kept.is_held && readable.latest_offset > kept.readable.latest_offset &&
      !std::exchange(kept.was_released, true))
    kept.waiting_ms = 0;
  kept.offset = now.offset;
  kept.readable = readable;
  kept.reported_lag = now.lag;
  kept.is_held = now.end > readable.latest_offset;
  if (step.has_moved) step.read = std::max<std::int64_t>(kept.next() - was_next, 0);

  const bool waits = kept.lag() > 0 && now.lag != 0;
  if (!waits || kept.waiting_ms == 0) kept.waiting_ms = waits ? time_ms : 0;
  const bool misses_target = waits && kept.next() < kept.target;
  // A slow group reaches each target, too, but only several samples later.
  step.is_behind = misses_target || (waits && kept.samples_behind > 0);
  if (step.has_moved && (misses_target || kept.samples_behind > kBacklogSamples)) kept.busy_ms = time_ms;
  kept.samples_behind = misses_target ? kept.samples_behind + 1 : 0;
  if (!misses_target) kept.target = readable.latest_offset;
  return step;
}

// Returns the hash of each assigned partition's member.
std::map<TopicPartition, std::size_t> follow_occupation(GroupProgress& kept, const Group& group,
                                                        std::int64_t time_ms) {
  std::map<TopicPartition, std::size_t> owners;
  if (group.members.empty()) {
    if (kept.occupied_ms != 0 && kept.empty_ms == 0) kept.empty_ms = time_ms;
    return owners;
  }
  if (kept.occupied_ms == 0 || kept.empty_ms != 0) kept.occupied_ms = time_ms;
  kept.empty_ms = 0;
  kept.last_client_id = group.members.front().client_id;
  kept.last_host = group.members.front().client_host;
  for (const GroupMember& member : group.members)
    for (const TopicPartition& partition : member.assignment)
      owners[partition] = std::hash<std::string>()(member.member_id);
  if (!owners.empty()) kept.topics.clear();
  for (const auto& [partition, owner] : owners) kept.topics.insert(partition.topic);
  return owners;
}

void add_lag_point(std::vector<LagPoint>& points, LagPoint point) {
  if (!points.empty()) point.read += points.back().read;
  if (points.size() == kMaxLagPoints) {
    for (std::size_t at = 1; at < kMaxLagPoints / 2; ++at) points[at] = points[2 * at];
    points.resize(kMaxLagPoints / 2);
  }
  points.push_back(point);
}

void follow_group(GroupProgress& kept, const GroupState& group, const ReadableRanges& ranges,
                  std::int64_t time_ms) {
  const auto owners = follow_occupation(kept, group.info, time_ms);
  const bool is_share = group.info.type == "share", is_empty = group.info.members.empty();
  const auto before = std::exchange(kept.partitions, {});
  ProgressStep sum;
  std::int64_t lag = 0;
  for (const GroupPosition& position : group.positions) {
    const auto range = ranges.find(position.partition);
    if (range == ranges.end()) continue;
    const auto known = before.find(position.partition);
    PartitionProgress& own = kept.partitions[position.partition] =
        known != before.end() ? known->second : PartitionProgress{position.offset};
    const ProgressStep step = follow_partition(own, position, range->second, is_share, time_ms);
    const auto owner = owners.find(position.partition);
    if (owner != owners.end() && std::exchange(own.owner, owner->second) != owner->second)
      own.owned_ms = time_ms;
    // A group keeps its offsets in a topic that it has given up.
    const bool is_wanted = kept.topics.empty() || kept.topics.contains(position.partition.topic);
    // A single offset may be the marker of a transaction.
    if (is_empty && !is_share && is_wanted && own.offset && own.readable.earliest_offset - *own.offset > 1) {
      own.lost_from = *own.offset;
      own.lost_to = own.readable.earliest_offset;
      own.lost_ms = time_ms;
    }
    if (!kept.topics.contains(position.partition.topic)) continue;
    sum = {sum.has_moved || step.has_moved, sum.is_behind || step.is_behind, sum.read + step.read};
    lag += own.lag();
  }
  if (is_empty || !sum.is_behind)
    kept.lags = {};
  else if (sum.has_moved)
    add_lag_point(kept.lags, {time_ms, lag, sum.read});
}

}  // namespace

Progress follow_progress(const Progress& before, const GroupStates& groups, const ReadableRanges& ranges,
                         std::int64_t time_ms) {
  Progress progress{time_ms};
  for (const GroupState& group : groups) {
    GroupProgress& kept = progress.groups[group.info.group_id];
    if (const auto known = before.groups.find(group.info.group_id); known != before.groups.end())
      kept = known->second;
    follow_group(kept, group, ranges, time_ms);
  }
  return progress;
}

}  // namespace barnabas::services::cluster
