// Reads the records that a point has left to tiered storage.
#pragma once

#include "common/function_ref.h"
#include "records/batch.h"
#include "storage/backup/runs.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::storage {

struct StoredSegments {
  std::int64_t start = 0, end = 0;      // of the wanted records
  std::vector<RemoteSegment> segments;  // ascending; there may be gaps
};

// Those of `log`, also after the cluster has deleted them. Without a log from a point, the newest ones.
StoreResult<StoredSegments> find_segments(ObjectStore& store, const RemotePartition& partition,
                                          const BackedUpLog* log);

// Calls `take` with valid batches, from `offset` to the end. Fails at a gap or damage.
StoreResult<void> read_segments(ObjectStore& store, const RemotePartition& partition,
                                const StoredSegments& stored, std::int64_t offset,
                                FunctionRef<StoreResult<void>(std::vector<records::BatchView>)> take);

}  // namespace barnabas::storage
