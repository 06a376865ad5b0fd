// Reads the runs of many logs, and each of their packs only once.
#pragma once

#include <functional>

#include "storage/backup/packs.h"

namespace barnabas::storage {

struct WantedRuns {
  PartitionById log;
  std::vector<Run> runs;
  std::int64_t next = 0;  // Chunks that end at or below it are left out. The reader advances it.
  // These get all offsets of the runs in their order, on one thread at a time. `take` gets valid batches, and
  // names the fillers among them that stand for damaged ones. `lack` gets the offsets of missing packs.
  std::function<StoreResult<void>(const UnpackedChunk&)> take;
  std::function<StoreResult<void>(LostOffsets)> lack;
  StoreResult<void> outcome = {};  // After a failure, nothing more is read for this log.
};

// Returns a sentence for each object that is missing or damaged.
std::vector<std::string> read_runs(ObjectStore& store, const std::string& root, std::span<WantedRuns> logs,
                                   std::size_t threads);

}  // namespace barnabas::storage
