// Lets the log of a replica begin after records that only the object store has. The functions block.
#pragma once

#include "broker/tiering/tiering_parts.h"

namespace barnabas::broker {

// For a follower that has got OFFSET_MOVED_TO_TIERED_STORAGE.
storage::StoreResult<void> start_follower(TieringParts& parts, Partition& partition,
                                          const Partition::Following& following);

// For a leader that awaits its remote part.
storage::StoreResult<void> start_leader(TieringParts& parts, Partition& partition, std::int32_t leader_epoch);

// Publishes the segments that the store has and the metadata lacks.
storage::StoreResult<void> adopt_stored(TieringParts& parts, const storage::RemotePartition& name);

}  // namespace barnabas::broker
