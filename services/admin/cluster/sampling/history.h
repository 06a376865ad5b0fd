// What changes between the samples of a cluster: figures for plots, and trends for the doctor.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/monitoring/client_events.h"
#include "services/admin/cluster/sampling/group_states.h"
#include "services/admin/cluster/sampling/progress.h"

namespace barnabas::services::cluster {

struct TopicEnds {
  std::string topic_id;
  std::vector<std::int64_t> offsets = {};  // by partition
};

struct DiskUse {
  std::int64_t usable_bytes = 0;
  std::int64_t total_bytes = 0;
  std::int64_t log_bytes = 0;
};
using DiskName = std::pair<std::int32_t, std::string>;  // broker and path

// Takes less memory than the names.
std::size_t lag_key(std::string_view group, const TopicPartition& partition);
using PartitionLags = std::vector<std::pair<std::size_t, std::int64_t>>;  // above 0, sorted by lag_key()

struct SampledLags {
  std::map<std::string, std::optional<std::int64_t>> of_groups = {};  // none: unknown
  PartitionLags of_partitions = {};
};

// The parts that could not be read are missing.
struct Sample {
  std::int64_t time_ms = 0;                                     // since 1970
  std::optional<std::map<std::string, TopicEnds>> topics = {};  // without internal ones
  std::optional<GroupStates> groups = {};
  std::map<DiskName, DiskUse> disks = {};
  std::optional<ReadableRanges> ranges = {};  // of the partitions in `groups`
  std::optional<SampledLags> lags = {};
};

// None: unknown.
struct HistoryPoint {
  std::int64_t time_ms = 0;
  std::optional<double> written_per_second, read_per_second;  // offsets
  std::optional<std::int64_t> lag;
};

// A partition has got much more than the others of its topic, in each of the last samples.
struct Skew {
  static constexpr std::int32_t kLasting = 6;  // samples; fewer can be a burst

  std::int32_t partition = 0;
  std::int32_t samples = 0;
  std::int64_t since_ms = 0;
  std::int64_t of_partition = 0, of_topic = 0;  // offsets since then
};

struct Trends {
  std::int64_t first_ms = 0, last_ms = 0;  // of the samples; 0 without one
  std::shared_ptr<const Progress> progress = std::make_shared<const Progress>();
  std::map<std::string, Skew> skews;                                       // by topic
  std::map<DiskName, std::deque<std::pair<std::int64_t, DiskUse>>> disks;  // by time
  // Members that have come and gone between samples. Unlike the coordinator's events, these have no reasons.
  std::vector<ClientEvent> members;
};

// Without I/O and without a lock.
class History {
 public:
  static constexpr std::size_t kMaxPoints = 360;
  // Each point has figures for this many topics and groups: those with the largest.
  static constexpr std::size_t kMaxNames = 100;
  static constexpr std::size_t kPartitionSamples = 7;

  void add(Sample sample);

  // Of the cluster, of one topic (written) or of one group (read, lag). The oldest first.
  std::vector<HistoryPoint> points(const std::optional<std::string>& topic,
                                   const std::optional<std::string>& group) const;
  // The last few lags of a group in one partition.
  std::vector<HistoryPoint> lag_points(std::string_view group, const TopicPartition& partition) const;
  const Trends& trends() const { return trends_; }
  const GroupStates& groups() const { return groups_; }  // the last known

 private:
  // A count for each name, and their sum.
  class Figure {
   public:
    Figure() = default;  // unknown
    // A count of none makes that name and the sum unknown.
    Figure(const std::map<std::string_view, std::optional<std::int64_t>>& counts, std::int64_t span_ms);
    std::optional<std::int64_t> count(const std::optional<std::string>& name) const;
    std::optional<double> rate(const std::optional<std::string>& name) const;

   private:
    std::optional<std::int64_t> sum_;
    std::vector<std::pair<std::size_t, std::optional<std::int64_t>>> largest_;  // by the hash of the name
    bool is_complete_ = false;                                                  // other names have 0
    std::int64_t span_ms_ = 0;
  };
  struct Point {
    std::int64_t time_ms = 0;
    Figure written = {}, read = {}, lag = {};
  };

  void add_topics(std::map<std::string, TopicEnds> topics, Point& point);
  void add_groups(GroupStates groups, Point& point);
  void follow_members(const GroupStates& groups, std::int64_t time_ms);

  std::deque<Point> points_;
  std::deque<std::pair<std::int64_t, PartitionLags>> partition_lags_;  // by time
  Trends trends_;
  std::map<std::string, TopicEnds> topics_;
  GroupStates groups_;
  std::int64_t topics_ms_ = 0, groups_ms_ = 0;  // when these two were read; 0: never
};

}  // namespace barnabas::services::cluster
