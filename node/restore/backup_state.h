// What one backup has of one time. Failures are thrown as RestoreFailure.
#pragma once

#include "broker/tiering/backup_documents.h"
#include "node/restore/restore_client.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::node {

// A folder of a backup, with an object for each cluster that has got all of it.
inline constexpr std::string_view kRestoredInto = "restored/";

using BackupListings = std::map<Uuid, storage::BackupListing>;
// All backups of the store, or only the one with this id.
BackupListings list_backups(storage::ObjectStore& store, const std::optional<std::string>& cluster);

struct BackupState {
  Uuid cluster;                            // zero for no backup
  std::optional<storage::PointName> name;  // none in the first format
  storage::Point point;
  broker::BackupDefinitions definitions;  // Its `written_ms` is 0 if the backup has nothing of that time.
  std::vector<std::string> problems;      // later points that are damaged

  bool exists() const { return definitions.written_ms > 0; }
  std::string root() const { return storage::backup_root(cluster); }
  std::int64_t point_ms() const { return name ? name->time_ms : 0; }
  std::string in_words() const;

  // These two add what the point lacks after an upgrade.
  std::optional<storage::BackedUpLog> log(storage::ObjectStore& store,
                                          const storage::RemotePartition& partition) const;
  // `topic` is __consumer_offsets or __share_group_state. Adds a sentence to `lacks` for each missing part.
  broker::BackedUpCommits commits(storage::ObjectStore& store, std::string_view topic,
                                  std::vector<std::string>& lacks) const;
};

// The last sound point at or before the time.
BackupState read_state(storage::ObjectStore& store, const Uuid& cluster,
                       const storage::BackupListing& listing, std::optional<std::int64_t> at_ms);
// The same for a time that a person has given.
inline BackupState read_state_by_clock(storage::ObjectStore& store, const Uuid& cluster,
                                       const storage::BackupListing& listing,
                                       std::optional<std::int64_t> clock_ms) {
  return read_state(store, cluster, listing,
                    clock_ms ? std::optional(listing.time_by_clock(*clock_ms)) : std::nullopt);
}

}  // namespace barnabas::node
