// All that groups have still to read, in offsets and in time.
#pragma once

#include <chrono>
#include <span>

#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/sampling/group_states.h"
#include "services/admin/cluster/sampling/history.h"

namespace barnabas::services::cluster {

// The logs of the topics that the groups read. Partitions without a leader have no offsets.
struct ReadLogs {
  std::vector<Topic> topics;  // sorted
  Leaders leaders = {};
  Offsets starts = {}, stable_ends = {}, ends = {};
};
Outcome<ReadLogs> logs_of(Requester& requester, const GroupStates& groups);

// Of a group in one partition. None: unknown.
struct Backlog {
  TopicPartition partition;
  std::optional<std::int64_t> offset = {};  // none: nothing is committed
  std::optional<std::int64_t> end = {};
  // Without an offset within the log, all records of the partition.
  std::optional<std::int64_t> lag = {};
  std::optional<std::int64_t> age_ms = {};  // of the next record; 0 if there is none to read
  // The partition's leader, if a member that reads only committed records may wait for an open transaction.
  std::optional<std::int32_t> held_at = {};

  bool lacks_offset() const { return !offset || (end && *offset > *end); }
};

struct GroupBacklog {
  Group info;
  std::vector<Backlog> partitions = {};  // sorted
};

// None if there are no partitions, or if the figure of one is unknown.
struct BacklogSum {
  std::optional<std::int64_t> lag = {};
  std::int64_t lag_without_offset = 0;      // a part of `lag`
  std::optional<std::int64_t> age_ms = {};  // the largest
};
BacklogSum sum_of_backlogs(std::span<const Backlog> partitions);

enum class Ages : std::uint8_t { kOmitted, kIncluded };

// `groups` have their lags. Adds the other partitions of their topics that have records, as the waits do. An
// age costs a fetch, so those that are not read within `timeout` stay unknown.
Outcome<std::vector<GroupBacklog>> backlogs_of(Requester& requester, GroupStates groups, Ages ages,
                                               std::chrono::milliseconds timeout);

// The same backlogs, without a fetch. So markers count in a partition without an offset.
SampledLags lags_of(const GroupStates& groups, ReadLogs& logs);

// How long the lag of a partition lasts if it falls as fast as it has since its peak in the last seven
// samples. None if it has not fallen in the last three.
std::optional<std::int64_t> catch_up_ms(std::optional<std::int64_t> lag,
                                        std::span<const HistoryPoint> points);

}  // namespace barnabas::services::cluster
