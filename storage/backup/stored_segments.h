// Reads the records that a point has left to tiered storage.
#pragma once

#include "common/function_ref.h"
#include "storage/backup/packs.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::storage {

struct StoredSegments {
  std::int64_t start = 0, end = 0;      // of the wanted records
  std::vector<RemoteSegment> segments;  // ascending; each counts up to the next one, and there may be gaps
};

// Those of `log`, also after the cluster has deleted them. Without a log from a point, the newest ones.
StoreResult<StoredSegments> find_segments(ObjectStore& store, const RemotePartition& partition,
                                          const BackedUpLog* log);

// From `offset` to the end, `take` gets the valid batches, and `lack` the offsets of missing and damaged
// ones.
StoreResult<void> read_segments(ObjectStore& store, const RemotePartition& partition,
                                const StoredSegments& stored, std::int64_t offset,
                                FunctionRef<StoreResult<void>(std::vector<records::BatchView>)> take,
                                FunctionRef<StoreResult<void>(LostOffsets)> lack);

}  // namespace barnabas::storage
