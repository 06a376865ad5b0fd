// The objects of one partition: their names, and how they are written, verified, read and removed.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "storage/log/log_types.h"
#include "storage/remote/manifest.h"
#include "storage/remote/object_store.h"

namespace barnabas::storage {

inline constexpr std::string_view kManifestSuffix = ".rsm-manifest";
inline constexpr std::string_view kIndexesSuffix = ".indexes";
inline constexpr std::string_view kStateName = "log-state.json";

// Also checks that the manifest belongs under this key.
StoreResult<Manifest> read_manifest(ObjectStore& store, const std::string& key);

// A value for any thread that may block. The store outlives it.
class PartitionObjects {
 public:
  PartitionObjects(ObjectStore& store, RemotePartition partition)
      : store_(store), partition_(std::move(partition)) {}

  std::string in_folder(std::string_view name) const;
  std::string key(const RemoteSegment& segment, std::string_view suffix = ".log") const;

  // Verifies each object. The manifest comes last and goes first, so a segment that has one is complete. It
  // is written only if `may_finish` is empty or returns true.
  StoreResult<void> upload(const RemoteSegment& segment, const ExportedSegment& files, std::int64_t now_ms,
                           const std::function<bool()>& may_finish = {}) const;
  StoreResult<void> remove(const RemoteSegment& segment) const;
  // Fails unless the store has all objects of the segment in their full length. Three small requests.
  StoreResult<void> check(const RemoteSegment& segment) const;

  StoreResult<SharedBytes> records(const RemoteSegment& segment, std::int64_t position,
                                   std::int64_t bytes) const;
  StoreResult<Manifest> manifest(const RemoteSegment& segment) const;
  StoreResult<Buffer> index(const RemoteSegment& segment, IndexKind kind) const;
  StoreResult<Buffer> index(const Manifest& described, IndexKind kind) const;
  // For a log that begins at `start` and continues after the segment.
  StoreResult<RemotePrefix> prefix(const RemoteSegment& segment, std::int64_t start) const;

  StoreResult<void> write_state(const LogState& state) const;
  // Nullopt if there is none: Apache Kafka writes none.
  StoreResult<std::optional<LogState>> state() const;
  StoreResult<void> remove_state() const;
  // Also removes the objects that no metadata names.
  StoreResult<void> remove_all() const;

 private:
  ObjectStore& store_;
  const RemotePartition partition_;
};

}  // namespace barnabas::storage
