// A folder of a backup. It has one current document, and the objects that this document names.
#pragma once

#include <functional>
#include <set>

#include "storage/remote/backup_codec.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::storage {

inline constexpr std::string_view kBackups = "barnabas-backups/";

// Folders end with "/". For `cluster`, see ownership.h.
std::string backup_root(const Uuid& cluster);
std::string backup_folder(const Uuid& cluster, const RemotePartition& partition);

struct BackupListing {
  std::set<std::string> names;
  std::string document;  // the name of the current one; empty if there is none
};
StoreResult<BackupListing> list_backup(ObjectStore& store, const std::string& folder);

// The current document, or nullopt. The folder's writer may be running.
template <class Document>
StoreResult<std::optional<Document>> read_backup(ObjectStore& store, const std::string& folder) {
  for (int attempts = 10;; --attempts) {
    const auto listing = list_backup(store, folder);
    if (!listing) return std::unexpected(listing.error());
    if (listing->names.empty() || (listing->document.empty() && attempts <= 8)) return std::nullopt;
    if (listing->document.empty()) continue;  // a listing can miss both the old and the new one
    auto found = backup_codec::load<Document>(store, folder + listing->document);
    if (found) return std::optional<Document>(std::move(*found));
    if (found.error().kind != StoreError::Kind::kMissing || attempts == 0)
      return std::unexpected(found.error());
  }
}

// Writes a folder for one leader epoch, with which all its names begin. No document is ever replaced, so a
// late request does no harm. A leader announces itself before it reads, and looks for a successor between
// writing and deleting. So a former leader deletes nothing that its successor uses. One thread at a time.
class BackupFolder {
 public:
  // The store outlives the object.
  BackupFolder(ObjectStore& store, std::string path, std::int32_t epoch)
      : store_(store), path_(std::move(path)), epoch_(epoch) {}

  ObjectStore& store() const { return store_; }
  const std::string& path() const { return path_; }
  std::int32_t epoch() const { return epoch_; }
  // As of the last open() or save().
  const BackupListing& listing() const { return listing_; }

  // Can be repeated.
  StoreResult<void> open();
  // Makes the document the current one, and removes all objects except those in `used`.
  StoreResult<void> save(ByteView document, const std::set<std::string>& used = {});

 private:
  StoreResult<void> look();

  ObjectStore& store_;
  const std::string path_;
  const std::int32_t epoch_;
  std::int64_t sequence_ = 0;
  BackupListing listing_;
  bool has_warned_ = false;
};

// "EPOCH-REST", with ten digits.
std::string backup_name(std::int32_t epoch, std::string_view rest);

}  // namespace barnabas::storage
