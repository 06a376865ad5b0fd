// Fills a log with records from the object store.
#pragma once

#include "storage/remote/backup_pieces.h"

namespace barnabas::storage {

// Each method continues at the log's end, so it can be repeated after any interruption, also on a replica
// that has copied a part. For one thread, which may block. The references outlive the object.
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
  // Copies them instead.
  StoreResult<void> add_segments(const RemotePartition& source);
  StoreResult<void> add_pieces(const std::string& folder, const BackedUpLog& backup);

 private:
  StoreResult<void> change(Change step);
  StoreResult<void> append(std::vector<records::BatchView> batches, std::int64_t start);

  ObjectStore& store_;
  Log& log_;
  const Guard guard_;
};

}  // namespace barnabas::storage
