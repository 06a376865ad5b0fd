#include "services/admin/cluster/sampling/history.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "common/strings/text.h"

namespace barnabas::services::cluster {
namespace {

using Counts = std::map<std::string_view, std::optional<std::int64_t>>;

constexpr std::size_t kDiskSamples = 60, kMaxMemberEvents = 1000;

// Five times the mean of the other partitions, and a quarter of the topic.
bool is_hot(const std::vector<std::int64_t>& written, std::size_t partition, std::int64_t sum) {
  constexpr std::int64_t kMinOffsets = 100;
  if (partition >= written.size() || written.size() < 2 || sum < kMinOffsets) return false;
  const std::int64_t own = written[partition];
  return own >= sum / 4 && own / 5 >= (sum - own) / (std::ssize(written) - 1);
}

std::int64_t offsets_read(const GroupState& group, const GroupState* before) {
  std::int64_t sum = 0;
  for (const GroupPosition& now : group.positions) {
    const GroupPosition* was = before != nullptr ? before->find(now.partition) : nullptr;
    if (was == nullptr || !was->offset || !now.offset || !now.end) continue;
    sum += std::max<std::int64_t>(std::min(*now.offset, *now.end) - *was->offset, 0);
  }
  return sum;
}

// The members of `group` that `other` lacks.
std::vector<const GroupMember*> members_beyond(const GroupState& group, const GroupState* other) {
  std::set<std::string_view> known;
  if (other != nullptr)
    for (const GroupMember& member : other->info.members) known.insert(member.member_id);
  std::vector<const GroupMember*> beyond;
  for (const GroupMember& member : group.info.members)
    if (!known.contains(member.member_id)) beyond.push_back(&member);
  return beyond;
}

}  // namespace

std::size_t lag_key(std::string_view group, const TopicPartition& partition) {
  return std::hash<std::string>()(concat(partition, ' ', group));
}

History::Figure::Figure(const Counts& counts, std::int64_t span_ms) : sum_(0), span_ms_(span_ms) {
  for (const auto& [name, count] : counts) {
    sum_ = sum_ && count ? std::optional(*sum_ + *count) : std::nullopt;
    if (count != 0) largest_.emplace_back(std::hash<std::string_view>()(name), count);
  }
  std::ranges::sort(largest_, std::greater(), [](const auto& entry) { return entry.second; });
  is_complete_ = largest_.size() <= kMaxNames;
  if (!is_complete_) largest_.resize(kMaxNames);
  largest_.shrink_to_fit();
}

std::optional<std::int64_t> History::Figure::count(const std::optional<std::string>& name) const {
  if (!name) return sum_;
  const std::size_t hash = std::hash<std::string_view>()(*name);
  for (const auto& [key, value] : largest_)
    if (key == hash) return value;
  return is_complete_ ? std::optional<std::int64_t>(0) : std::nullopt;
}

std::optional<double> History::Figure::rate(const std::optional<std::string>& name) const {
  const auto known = count(name);
  if (!known || span_ms_ <= 0) return std::nullopt;
  return static_cast<double>(*known) * 1000 / static_cast<double>(span_ms_);
}

void History::add(Sample sample) {
  if (points_.size() == kMaxPoints) points_.pop_front();
  Point& point = points_.emplace_back(Point{sample.time_ms});
  if (sample.topics) add_topics(std::move(*sample.topics), point);
  if (sample.groups && sample.ranges)
    trends_.progress = std::make_shared<const Progress>(
        follow_progress(*trends_.progress, *sample.groups, *sample.ranges, sample.time_ms));
  if (sample.groups) add_groups(std::move(*sample.groups), point);
  if (sample.lags) {
    point.lag = Figure(Counts(sample.lags->of_groups.begin(), sample.lags->of_groups.end()), 0);
    if (partition_lags_.size() == kPartitionSamples) partition_lags_.pop_front();
    partition_lags_.emplace_back(sample.time_ms, std::move(sample.lags->of_partitions));
  } else {
    partition_lags_.clear();
  }
  std::erase_if(trends_.disks, [&](const auto& entry) { return !sample.disks.contains(entry.first); });
  for (const auto& [name, use] : sample.disks) {
    auto& uses = trends_.disks[name];
    if (uses.size() == kDiskSamples) uses.pop_front();
    uses.emplace_back(sample.time_ms, use);
  }
  trends_.first_ms = points_.front().time_ms;
  trends_.last_ms = sample.time_ms;
}

void History::add_topics(std::map<std::string, TopicEnds> topics, Point& point) {
  if (topics_ms_ != 0) {
    Counts counts;
    std::map<std::string, Skew> skews;
    for (const auto& [name, now] : topics) {
      std::vector<std::int64_t> written = now.offsets;
      if (const auto was = topics_.find(name); was != topics_.end() && was->second.topic_id == now.topic_id)
        for (std::size_t at = 0; at < std::min(written.size(), was->second.offsets.size()); ++at)
          written[at] = std::max<std::int64_t>(written[at] - was->second.offsets[at], 0);
      const std::int64_t sum = std::accumulate(written.begin(), written.end(), std::int64_t{0});
      if (sum == 0) continue;
      counts[name] = sum;
      Skew skew{.partition = static_cast<std::int32_t>(std::ranges::max_element(written) - written.begin()),
                .since_ms = topics_ms_};
      const auto known = trends_.skews.find(name);
      if (known != trends_.skews.end() && is_hot(written, known->second.partition, sum)) skew = known->second;
      if (!is_hot(written, skew.partition, sum)) continue;
      ++skew.samples;
      skew.of_partition += written[skew.partition];
      skew.of_topic += sum;
      skews[name] = skew;
    }
    trends_.skews = std::move(skews);
    point.written = Figure(counts, point.time_ms - topics_ms_);
  }
  topics_ = std::move(topics);
  topics_ms_ = point.time_ms;
}

void History::add_groups(GroupStates groups, Point& point) {
  Counts read;
  for (const GroupState& group : groups)
    read[group.info.group_id] = offsets_read(group, find_group_state(groups_, group.info.group_id));
  if (groups_ms_ != 0) {
    point.read = Figure(read, point.time_ms - groups_ms_);
    follow_members(groups, point.time_ms);
  }
  groups_ = std::move(groups);
  groups_ms_ = point.time_ms;
}

void History::follow_members(const GroupStates& groups, std::int64_t time_ms) {
  ClientEvents fresh(kMaxMemberEvents);
  const auto note = [&](ClientEvent::Kind kind, const GroupStates& from, const GroupStates& without,
                        const char* reason) {
    for (const GroupState& group : from)
      for (const GroupMember* member : members_beyond(group, find_group_state(without, group.info.group_id)))
        fresh.add({kind, time_ms, group.info.group_id, member->client_id, member->client_host, reason});
  };
  note(ClientEvent::Kind::kLeft, groups_, groups, "The member left or timed out.");
  note(ClientEvent::Kind::kJoined, groups, groups_, "The member joined.");
  std::vector<ClientEvent>& kept = trends_.members;
  fresh.copy_to(kept);
  if (kept.size() > kMaxMemberEvents) kept.erase(kept.begin(), kept.end() - kMaxMemberEvents);
}

std::vector<HistoryPoint> History::points(const std::optional<std::string>& topic,
                                          const std::optional<std::string>& group) const {
  std::vector<HistoryPoint> all;
  for (const Point& point : points_) {
    all.push_back({point.time_ms, group ? std::nullopt : point.written.rate(topic),
                   topic ? std::nullopt : point.read.rate(group),
                   topic ? std::nullopt : point.lag.count(group)});
  }
  return all;
}

std::vector<HistoryPoint> History::lag_points(std::string_view group, const TopicPartition& partition) const {
  const std::size_t key = lag_key(group, partition);
  std::vector<HistoryPoint> all;
  for (const auto& [time_ms, lags] : partition_lags_) {
    const auto found = std::ranges::lower_bound(lags, key, {}, &PartitionLags::value_type::first);
    all.push_back({time_ms, {}, {}, found != lags.end() && found->first == key ? found->second : 0});
  }
  return all;
}

}  // namespace barnabas::services::cluster
