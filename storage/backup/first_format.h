// Reads backups of Barnabas 0.3. They have no points, but a folder with one current document for the
// definitions and for each partition.
#pragma once

#include "storage/backup/runs.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::storage {

// `key` is below the root of the backup.
bool is_of_first_format(const std::string& key);

// These return the fields of the document, or nullopt. Its writer may be running.
StoreResult<std::optional<Buffer>> first_format_definitions(ObjectStore& store, const std::string& root);
StoreResult<std::optional<Buffer>> first_format_commits(ObjectStore& store, const std::string& root,
                                                        const RemotePartition& partition);

// `newer` is what a point has of the partition, or null. That is returned, unless it is still behind the
// first format after an upgrade.
StoreResult<std::optional<BackedUpLog>> best_backup_of(ObjectStore& store, const std::string& root,
                                                       const RemotePartition& partition,
                                                       const BackedUpLog* newer);
// For a run with a `piece`.
StoreResult<Buffer> read_piece(ObjectStore& store, const std::string& root, const Run& run);

}  // namespace barnabas::storage
