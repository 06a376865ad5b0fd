#include "storage/log/partition_folder.h"

#include <algorithm>
#include <cerrno>

#include "common/strings/text.h"
#include "storage/log/inventory.h"
#include "storage/log/partition_metadata.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

bool may_be_in_use(const IoResult<void>& renamed) {
  return !renamed && renamed.error().may_be_in_use();
}

IoResult<void> move_each_file(FileSystem& files, const std::string& from, const std::string& to) {
  auto entries = files.list(from);
  if (!entries) return std::unexpected(entries.error());
  // What a crash leaves behind must show its topic, and that it is incomplete.
  std::ranges::stable_sort(*entries, {}, [](const DirectoryEntry& entry) {
    return entry.name == kPartitionMetadataName ? 2 : entry.name == kInventoryName ? 1 : 0;
  });
  if (auto done = files.make_directory(to); !done) return done;
  for (const DirectoryEntry& entry : *entries)
    if (auto done = files.rename(join_path(from, entry.name), join_path(to, entry.name));
        !done && !done.error().is_not_found())
      return done;
  return remove_tree(files, from);
}

}  // namespace

bool is_folder_removed(FileSystem& files, const std::string& folder) {
  const auto info = files.info(folder);
  return !info && info.error().is_not_found() &&
         exists(files, join_path(parent_path(folder), "meta.properties"));
}

IoResult<void> rename_partition_folder(FileSystem& files, std::span<const std::shared_ptr<Segment>> segments,
                                       const std::string& from, const std::string& to, FolderFate fate) {
  auto renamed = files.rename(from, to);
  if (!may_be_in_use(renamed)) return renamed;
  for (const auto& segment : segments) segment->files().close();
  renamed = files.rename(from, to);
  if (!may_be_in_use(renamed)) return renamed;
  if (fate == FolderFate::kDiscarded) return move_each_file(files, from, to);
  return std::unexpected(IoError{EAGAIN, concat(renamed.error().to_string(), "; a file may be in use")});
}

StorageResult<void> check_room(FileSystem& files, const std::string& directory, std::int64_t bytes) {
  constexpr std::int64_t kMarginBytes = 2 << 20;
  const std::int64_t needed = bytes + kMarginBytes;
  if (const auto space = files.disk_space(directory); space && space->usable_bytes < needed)
    return fail(StorageErrorCode::kNoSpace,
                concat("rewriting segments of ", directory, " needs ", needed, " bytes of free space"));
  return {};
}

}  // namespace barnabas::storage
