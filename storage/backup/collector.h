// Finds the objects of a backup that no kept point needs. Nothing else deletes any.
#pragma once

#include "storage/backup/points.h"

namespace barnabas::storage {

struct Expiry {
  // The point of this `time_ms` and all later ones stay.
  std::int64_t from_ms = 0;
  // What the cluster has now, if the store has refused that for the whole history. The records that it lacks
  // then leave the newest point, too, so that a full store gets room for the next one.
  const Point* unsaved = nullptr;
  // If the operator has shortened the history since that point, so do all other records in their series.
  // The leaders upload these again.
  std::int64_t history_ms = INT64_MAX;
};

// Returns keys below the root, the points first. Reads one point, and writes nothing.
StoreResult<std::vector<std::string>> find_expired(ObjectStore& store, const std::string& root,
                                                   const BackupListing& listing, const Expiry& expiry);
// What a shorter history deletes, in words, or nothing. `newest` knows the deleted topics.
std::string describe_expired(const BackupListing& listing, const Point& newest, std::int64_t from_ms);

}  // namespace barnabas::storage
