// The leader's answers to nodes that follow the metadata. Call them on the controller's thread.
#pragma once

#include "controller/driver/quorum_driver.h"

namespace barnabas::controller {

// The fetch of a voter confirms its records, and so can commit them.
FetchedMetadata answer_fetch(QuorumDriver& quorum, MetadataReplica& replica, const MetadataFetch& fetch,
                             std::int64_t wall_ms);
FetchedSnapshot answer_fetch(QuorumDriver& quorum, MetadataReplica& replica, const SnapshotFetch& fetch);

}  // namespace barnabas::controller
