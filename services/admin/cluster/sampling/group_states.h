// Groups of all four types in one form, with the records that each has still to read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

// A partition in which a group has an offset, or which one of its members reads.
struct GroupPosition {
  TopicPartition partition;
  std::optional<std::int64_t> offset = {};  // none: nothing is committed
  std::optional<std::int64_t> end = {};     // none: the partition has no leader
  // Offsets between the two, without deleted ones. 0 if only markers and aborted records are left.
  std::optional<std::int64_t> lag = {};
  bool is_probed = false;  // the log was read to find that out
};

struct GroupState {
  Group info;                                 // its type may also be "share" or "streams"
  std::vector<GroupPosition> positions = {};  // sorted

  const GroupPosition* find(const TopicPartition& partition) const;
};
using GroupStates = std::vector<GroupState>;  // sorted by id

// Null if there is none.
const GroupState* find_group_state(const GroupStates& groups, const std::string& id);

// Three steps, so that a caller can drop groups and positions between them.

// All groups, or `only` one, which must exist. Without positions.
Outcome<GroupStates> describe_groups(Requester& requester, const std::optional<std::string>& only = {});
// Adds the positions, with their offsets.
Outcome<GroupStates> with_offsets(Requester& requester, GroupStates groups);
// Adds the ends and the lags. To find markers, reads up to 200 partitions with a lag of up to 1,000 offsets.
// With `earlier`, reads only those that have just stopped moving.
Outcome<GroupStates> with_lags(Requester& requester, GroupStates groups,
                               const GroupStates* earlier = nullptr);

}  // namespace barnabas::services::cluster
