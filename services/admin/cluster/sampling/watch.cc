#include "services/admin/cluster/sampling/watch.h"

#include "common/clock.h"
#include "services/admin/cluster/backlogs.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/sampling/disks.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::cluster {
namespace {

constexpr std::chrono::seconds kSampleTimeout(10);

Outcome<std::map<std::string, TopicEnds>> topic_ends(Requester& requester) {
  auto topics = describe_topics(requester, std::nullopt, Reassignments::kOmitted);
  if (!topics) return unexpected(topics.error());
  std::erase_if(*topics, [](const Topic& topic) { return topic.internal; });
  const auto ends =
      OffsetSearch(requester, leaders_of(*topics), OffsetSearch::kLatest, Isolation::kUncommitted).get();
  if (!ends) return unexpected(ends.error());
  std::map<std::string, TopicEnds> all;
  for (const Topic& topic : *topics) {
    TopicEnds& own = all[topic.name] = {topic.id.to_string()};
    for (const Partition& partition : topic.partitions) {
      const auto end = ends->find({topic.name, partition.index});
      if (end == ends->end()) return refuse(protocol::ErrorCode::kLeaderNotAvailable);
      own.offsets.push_back(end->second);
    }
  }
  return all;
}

ReadableRanges readable_ranges(const ReadLogs& logs) {
  ReadableRanges ranges;
  for (const auto& [partition, start] : logs.starts)
    if (const auto end = logs.stable_ends.find(partition); end != logs.stable_ends.end())
      ranges[partition] = {start, end->second};
  return ranges;
}

}  // namespace

void Watch::begin() {
  std::uint64_t round = 0;
  {
    const MutexLock lock(mutex_);
    is_standing_ = true;
    if (is_sampling_) return;
    round = ++round_;
  }
  wait(interval(), round);
}

std::vector<HistoryPoint> Watch::points(const std::optional<std::string>& topic,
                                        const std::optional<std::string>& group) {
  look();
  const MutexLock lock(mutex_);
  return history_.points(topic, group);
}

std::vector<HistoryPoint> Watch::lag_points(std::string_view group, const TopicPartition& partition) {
  look();
  const MutexLock lock(mutex_);
  return history_.lag_points(group, partition);
}

Trends Watch::trends() {
  look();
  const MutexLock lock(mutex_);
  return history_.trends();
}

void Watch::look() {
  std::uint64_t round = 0;
  {
    const MutexLock lock(mutex_);
    wanted_until_ = std::chrono::steady_clock::now() + interval() * History::kMaxPoints;
    if (std::exchange(is_sampling_, true)) return;
    round = ++round_;
  }
  wait({}, round);
}

// The timer's thread must not own the watch, which may be the last owner of the sender.
void Watch::wait(std::chrono::milliseconds delay, std::uint64_t round) {
  parts_.sender->after(
      delay, [weak = weak_from_this(), workers = parts_.workers, round](Result<void, client::Error> due) {
        if (!due) return;
        workers->run([weak, round] {
          const auto self = weak.lock();
          if (!self) return;
          Requester requester(*self->parts_.sender, kSampleTimeout, self->parts_.unfiltered);
          requester.tell_stalls(Workers::note_stall);
          self->run(round, requester);
        });
      });
}

void Watch::run(std::uint64_t round, Requester& requester) {
  const Time began = std::chrono::steady_clock::now();
  const bool is_small = !parts_.node || parts_.node->is_small();
  bool samples = false;
  {
    const MutexLock lock(mutex_);
    if (round != round_) return;
    samples = is_sampling_ = began < wanted_until_ || (is_standing_ && is_small);
    if (!samples) history_ = History();  // a gap would falsify the trends
    if (!samples && !is_standing_) return;
  }
  if (samples) take_sample(requester);
  wait(interval(), round);
}

void Watch::take_sample(Requester& requester) {
  Sample sample{SystemClock().wall_ms()};
  GroupStates earlier;
  {
    const MutexLock lock(mutex_);
    earlier = history_.groups();
  }
  auto topics = topic_ends(requester);
  if (topics) sample.topics = std::move(*topics);
  auto groups = describe_groups(requester);
  if (groups) groups = with_offsets(requester, std::move(*groups));
  if (groups) groups = with_lags(requester, std::move(*groups), &earlier);
  if (groups) sample.groups = std::move(*groups);
  if (sample.groups) {
    if (auto logs = logs_of(requester, *sample.groups)) {
      sample.ranges = readable_ranges(*logs);
      sample.lags = lags_of(*sample.groups, *logs);
    }
  }
  auto disks = disk_uses(requester);
  if (disks) sample.disks = std::move(*disks);
  const MutexLock lock(mutex_);
  // Other brokers would log a denial for each sample.
  if (!disks && disks.error().kind == ClusterError::Kind::kUnauthorized) is_standing_ = false;
  history_.add(std::move(sample));
}

}  // namespace barnabas::services::cluster
