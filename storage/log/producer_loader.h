// Derives a log's producers from its snapshots and batches.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/folder_listing.h"
#include "storage/log/inventory.h"
#include "storage/log/log.h"

namespace barnabas::storage {

// Exists during a start or a truncation. Its arguments outlive it.
class ProducerLoader {
 public:
  ProducerLoader(Log& log, FolderListing& listing, const LogOpenOptions& options,
                 const std::optional<Inventory>& inventory)
      : log_(log), listing_(listing), options_(options), inventory_(inventory) {}

  // Rebuilds the producer state as of `end` from the newest snapshot at or below it and the batches after
  // that snapshot.
  StorageResult<void> rebuild(std::int64_t end) REQUIRES(log_writer);
  // Loads the newest readable snapshot in (log start, end] and deletes all newer ones. Returns false if there
  // is none; all snapshots are deleted then.
  StorageResult<bool> load_snapshot(std::int64_t end) REQUIRES(log_writer);
  StorageResult<void> replay(std::int64_t from, std::int64_t to) REQUIRES(log_writer);
  // Adds an aborted transaction to the segment `index`, unless that is null.
  IoResult<void> replay_batch(const records::BatchView& batch, Segment* index);
  // The batches from this offset on were read, because no snapshot had them.
  std::int64_t replayed_from() const { return replayed_from_; }

 private:
  Log& log_;
  FolderListing& listing_;
  const LogOpenOptions& options_;
  const std::optional<Inventory>& inventory_;
  ProducerChanges changes_;
  std::int64_t replayed_from_ = INT64_MAX;
};

// ProducerLoader::rebuild for an open log that was truncated to `end`.
StorageResult<void> reload_producers(Log& log, std::int64_t end) REQUIRES(log_writer);

}  // namespace barnabas::storage
