// Reads a log's batches for the backup.
#pragma once

#include "records/batch.h"
#include "storage/log/log.h"
#include "storage/remote/object_store.h"

namespace barnabas::storage {

// Up to the first one that is incomplete or invalid. Does not check their checksums.
std::vector<records::BatchView> leading_batches(ByteView bytes);
// Whether compaction has removed any record from `offset` to the end of the batches.
bool lacks_offsets(std::span<const records::BatchView> batches, std::int64_t offset);
bool is_commit_marker(const records::BatchView& batch);

// Committed local batches with valid checksums, at least one if there is any. None follows the batch that
// reaches `until`.
StoreResult<Buffer> read_committed_batches(const Log& log, std::int64_t offset, std::int64_t max_bytes,
                                           std::int64_t until = INT64_MAX);

}  // namespace barnabas::storage
