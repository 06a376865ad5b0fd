#include "storage/log/folder_listing.h"

#include "storage/log/inventory.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

bool awaits_deletion(const std::string& name) {
  // The controller deletes the snapshots of the metadata log.
  return name.ends_with(".deleted") && !name.ends_with(".checkpoint.deleted") && name != kInventoryName;
}

std::string FolderListing::path_of(const std::string& name) const {
  return join_path(directory_, name);
}

StorageResult<void> FolderListing::scan() {
  auto entries = folder_.files().list(directory_);
  if (!entries) return folder_.io_failure(entries.error());
  std::set<std::string> names;
  for (const DirectoryEntry& entry : *entries) {
    if (entry.is_directory) continue;
    if (!awaits_deletion(entry.name))
      names.insert(entry.name);
    else if (auto done = remove(entry.name); !done)
      return done;
  }
  assume(std::move(names));
  return {};
}

void FolderListing::assume(std::set<std::string> names) {
  names_ = std::move(names);
  for (const std::string& name : names_)
    if (const auto offset = offset_of_file(name, kSnapshotSuffix)) snapshots_.insert(*offset);
}

StorageResult<void> FolderListing::remove(const std::string& name) {
  names_.erase(name);
  auto done = folder_.files().remove_file(path_of(name));
  if (!done && !done.error().is_not_found()) return folder_.io_failure(done.error());
  return {};
}

StorageResult<void> FolderListing::rename(const std::string& from, const std::string& to) {
  names_.erase(from);
  names_.insert(to);
  if (auto done = folder_.files().rename(path_of(from), path_of(to)); !done)
    return folder_.io_failure(done.error());
  folder_.note_new_names();
  return {};
}

StorageResult<void> FolderListing::delete_snapshots() {
  if (names_.empty())
    if (auto done = scan(); !done) return done;
  for (const std::int64_t offset : snapshots_)
    if (auto done = remove(file_name(offset, kSnapshotSuffix)); !done) return done;
  snapshots_.clear();
  return {};
}

}  // namespace barnabas::storage
