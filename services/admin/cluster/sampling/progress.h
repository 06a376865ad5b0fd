// How groups get on in their partitions, from sample to sample. Times are in milliseconds since 1970, and 0
// stands for "never" or "not now".
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "services/admin/cluster/sampling/group_states.h"

namespace barnabas::services::cluster {

// What every consumer can read: up to the last stable offset, which is exclusive.
using ReadableRanges = std::map<TopicPartition, OffsetRange>;

struct PartitionProgress {
  std::optional<std::int64_t> offset = {};  // none: nothing is committed
  OffsetRange readable = {};
  bool is_held = false;         // by an open transaction
  std::int64_t waiting_ms = 0;  // since when readable records have waited, without a commit
  std::int64_t busy_ms = 0;     // the last commit that was a step through a backlog
  std::size_t owner = 0;        // the hash of the last member's id
  std::int64_t owned_ms = 0;    // since when that member has had the partition
  // The offsets from `lost_from` to before `lost_to` were deleted while the group had no member and had not
  // read them.
  std::int64_t lost_from = 0, lost_to = 0, lost_ms = 0;
  // The last commit that was lower than the one before it.
  std::int64_t rewound_from = 0, rewound_to = 0, rewound_ms = 0;

  // Only for follow_progress().
  std::int64_t target = 0, samples_behind = 0;  // an earlier end of the log, and its age
  std::optional<std::int64_t> reported_lag = {};
  bool was_released = false;

  std::int64_t next() const { return std::max(offset.value_or(0), readable.earliest_offset); }
  std::int64_t lag() const { return std::max<std::int64_t>(readable.latest_offset - next(), 0); }
};

struct LagPoint {
  std::int64_t time_ms = 0;
  std::int64_t lag = 0;
  std::int64_t read = 0;  // offsets since the first point
};

struct GroupProgress {
  std::map<TopicPartition, PartitionProgress> partitions = {};  // those with a leader
  std::set<std::string> topics = {};                            // of the last assignment
  std::int64_t occupied_ms = 0;  // when the group got its present or last members
  std::int64_t empty_ms = 0;     // since when it has had none; 0 also if it never had one
  std::string last_client_id = {}, last_host = {};
  // At the commits since the group last caught up. Thinned out when there are many.
  std::vector<LagPoint> lags = {};
};

struct Progress {
  std::int64_t time_ms = 0;  // of the last sample
  std::map<std::string, GroupProgress> groups = {};
};

Progress follow_progress(const Progress& before, const GroupStates& groups, const ReadableRanges& ranges,
                         std::int64_t time_ms);

}  // namespace barnabas::services::cluster
