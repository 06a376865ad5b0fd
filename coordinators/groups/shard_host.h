// The hosts of the group coordinator's shards.
#pragma once

#include "coordinators/groups/group_shard.h"
#include "coordinators/runtime/shard_table.h"

namespace barnabas::groups {

using ShardHost = coordinators::ShardHost<GroupShard>;
using ShardTable = coordinators::ShardTable<GroupShard>;

}  // namespace barnabas::groups

extern template class barnabas::coordinators::ShardHost<barnabas::groups::GroupShard>;
