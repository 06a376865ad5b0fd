// Reads and verifies the batches of a log's remote part.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "storage/log/log.h"
#include "storage/remote/partition_objects.h"
#include "storage/remote/remote_log.h"

namespace barnabas::storage {

// The start of a batch. All batches before it end at or below `offset`.
struct RemotePlace {
  Uuid segment = {};  // zero: unknown
  std::int64_t position = 0;
  std::int64_t offset = 0;
};

// Whole batches of one segment. There may be none if a compaction has removed the segment's last records.
struct Stretch {
  SharedBytes batches = {};
  RemotePlace begin = {}, end = {};
  std::vector<AbortedEntry> aborted = {};
  std::int64_t memory_bytes = 0;  // that `batches` keeps alive
  // From here on, `aborted` may lack transactions: the replica did not have their markers yet.
  std::int64_t undecided_from = INT64_MAX;
};

// Calls RemoteLog::align with the offsets and epochs of the log.
void align(RemoteLog& remote, const Log& log);

class IndexCache;
class ReadAhead;

// What the readers of a broker share. Without them, each call asks the store for all that it needs.
struct ReaderCaches {
  IndexCache* indexes = nullptr;
  ReadAhead* ahead = nullptr;
};

// For one thread, which may block. The arguments outlive it.
class RemoteReader {
 public:
  // Aligns `remote` with the log.
  RemoteReader(ObjectStore& store, RemoteLog& remote, const Log& log, ReaderCaches caches = {});

  // At most `bytes` from `offset` on, but at least one batch. A known place before it saves the index.
  StoreResult<Stretch> read(std::int64_t offset, std::int64_t bytes, const RemotePlace& known = {}) const;
  // Begins to download about `bytes` from the end of a stretch on, also of later segments. Does not block.
  void read_ahead(const RemotePlace& from, std::int64_t bytes) const;
  // False if the metadata alone shows that search() finds nothing.
  bool may_have(std::int64_t timestamp) const;
  // The first record of at least `timestamp`.
  StoreResult<std::optional<TimestampOffset>> search(std::int64_t timestamp) const;
  // Fails unless the metadata has segments for all offsets in [from, until).
  StoreResult<void> check_covered(std::int64_t from, std::int64_t until) const;

 private:
  StoreResult<std::shared_ptr<const Buffer>> index_of(const RemoteSegment& segment, IndexKind kind) const;
  StoreResult<Stretch> read_in(const RemoteSegment& segment, std::int64_t offset, std::int64_t bytes,
                               const RemotePlace& known) const;
  StoreResult<Stretch> read_on(const RemoteSegment& segment, std::int64_t offset, std::int64_t bytes,
                               RemotePlace place) const;
  StoreResult<std::optional<TimestampOffset>> search_in(const RemoteSegment& segment, std::int64_t offset,
                                                        std::int64_t timestamp) const;
  StoreResult<std::vector<AbortedEntry>> aborts(std::int64_t from, std::int64_t until) const;

  const PartitionObjects objects_;
  RemoteLog& remote_;
  const Log& log_;
  const ReaderCaches caches_;
};

}  // namespace barnabas::storage
