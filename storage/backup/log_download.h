// Fills a log with records from the object store.
#pragma once

#include "storage/backup/run_reader.h"
#include "storage/log/log.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::storage {

// Each method continues at the log's end, so it can be repeated after any interruption, also on a replica
// that has copied a part. One thread at a time, which may block. The references outlive the object.
class LogDownload {
 public:
  using Change = FunctionRef<StorageResult<void>()>;
  // Runs a change of the log, or fails if that is no longer allowed.
  using Guard = std::function<StorageResult<void>(Change)>;

  LogDownload(
      ObjectStore& store, Log& log, Guard guard = [](Change step) { return step(); })
      : store_(store), log_(log), guard_(std::move(guard)) {}

  // Leaves the segments of a tiered log in the store.
  StoreResult<void> skip(const RemotePrefix& prefix);
  // Copies them instead; see find_segments().
  StoreResult<void> add_segments(const RemotePartition& source, const BackedUpLog* backup);
  // Returns what read_runs() needs to add the rest. This object must stay in its place until then. Fillers
  // stand for missing and damaged batches, so the log reports them as lost.
  WantedRuns want(const PartitionById& source, const BackedUpLog& backup);

 private:
  StoreResult<void> change(Change step);
  StoreResult<void> append(std::vector<records::BatchView> batches, std::int64_t start);
  StoreResult<void> lose(LostOffsets lost, std::int64_t start);

  ObjectStore& store_;
  Log& log_;
  const Guard guard_;
};

}  // namespace barnabas::storage
