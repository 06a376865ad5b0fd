// Brings back what the object store has, after all replicas of a partition, or a whole cluster, were lost.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/log.h"
#include "storage/remote/partition_objects.h"
#include "storage/remote/remote_log.h"

namespace barnabas::storage {

// The newest log that the copied segments form; without any, an empty one at the last known start, or else
// nullopt. Aligns `remote` with it. A backup has the records from `backed_up_from` on, so no later segment is
// missed.
StoreResult<std::optional<RemotePrefix>> newest_prefix(ObjectStore& store, RemoteLog& remote,
                                                       std::int64_t backed_up_from = INT64_MAX);

// Lets a leader's log continue after `prefix`. Aborts the transactions whose markers were not copied.
StorageResult<void> lead_after(Log& log, const RemotePrefix& prefix, std::int32_t leader_epoch);
StorageResult<void> abort_open_transactions(Log& log, std::int32_t leader_epoch);
// Appends an empty batch if the log ends before `end`, which is less than 2^31 offsets ahead.
StorageResult<void> skip_to(Log& log, std::int64_t end, std::int32_t leader_epoch);

}  // namespace barnabas::storage
