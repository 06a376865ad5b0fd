// The hosts of the share coordinator's shards.
#pragma once

#include "coordinators/runtime/shard_table.h"
#include "coordinators/share/shard.h"

namespace barnabas::share {

using ShareStateShards = coordinators::ShardTable<ShareStateShard>;

}  // namespace barnabas::share

extern template class barnabas::coordinators::ShardHost<barnabas::share::ShareStateShard>;
