// Keeps the manifests and indexes of remote segments, and the results of searches in them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "common/clock.h"
#include "common/resources/memory_shares.h"
#include "storage/remote/partition_objects.h"

namespace barnabas::storage {

// The objects of a segment's id never change, so nothing here gets out of date. Failures are not kept.
// Thread-safe; no lock is held while a thread waits for the store.
class IndexCache {
 public:
  using Index = StoreResult<std::shared_ptr<const Buffer>>;
  using Found = StoreResult<std::optional<TimestampOffset>>;

  explicit IndexCache(const Clock& clock, std::int64_t limit_bytes = shares::kRemoteIndexes.bytes());
  ~IndexCache();

  Index index(const PartitionObjects& objects, const RemoteSegment& segment, IndexKind kind);
  // For an index that proves to be damaged: those of Apache Kafka have no checksum.
  void forget(const RemoteSegment& segment, IndexKind kind);
  // Calls `search` unless its result for these arguments is known.
  Found searched(const RemoteSegment& segment, std::int64_t offset, std::int64_t timestamp,
                 FunctionRef<Found()> search);
  // Frees old entries. Returns whether any are left.
  bool tidy();

 private:
  struct Tables;
  const std::unique_ptr<Tables> tables_;
};

}  // namespace barnabas::storage
