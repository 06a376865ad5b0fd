#include "storage/files/pending_deletions.h"

#include <algorithm>
#include <cerrno>

#include "common/logging.h"

namespace barnabas::storage {
namespace {

const Logger deletions_logger("storage.PendingDeletions");
constexpr std::int64_t kMaxDeletionPauseMs = 600'000;

// A start continues the move of a folder whose name ends with -future, so no part of one may stay.
IoResult<void> remove_folder(FileSystem& files, const std::string& path) {
  constexpr std::string_view kEnding = "-future";
  if (!path.ends_with(kEnding)) return remove_tree(files, path);
  const std::string renamed = path.substr(0, path.size() - kEnding.size()) + "-delete";
  if (auto done = files.rename(path, renamed); !done && !done.error().is_not_found()) return done;
  return remove_tree(files, renamed);
}

}  // namespace

void PendingDeletions::add(std::string path, std::int64_t due_ms, bool is_directory) {
  const MutexLock lock(mutex_);
  items_.push_back({std::move(path), due_ms, is_directory});
}

void PendingDeletions::directory_renamed(const std::string& from, const std::string& to) {
  const std::string prefix = from + "/";
  const MutexLock lock(mutex_);
  for (Item& item : items_)
    if (item.path.starts_with(prefix)) item.path = to + item.path.substr(from.size());
}

void PendingDeletions::hasten(const std::string& directory) {
  const std::string prefix = join_path(directory, "");
  const MutexLock lock(mutex_);
  for (Item& item : items_)
    if (item.path.starts_with(prefix)) item.due_ms = INT64_MIN;
}

std::size_t PendingDeletions::run(FileSystem& files, std::int64_t now_ms) {
  std::vector<Item> due;
  {
    const MutexLock lock(mutex_);
    // Deletes in the order of addition. Readers of a removed segment rely on it: while its .log file exists,
    // so do its other files.
    const auto later = std::stable_partition(items_.begin(), items_.end(),
                                             [&](const Item& item) { return item.due_ms > now_ms; });
    due.assign(std::make_move_iterator(later), std::make_move_iterator(items_.end()));
    items_.erase(later, items_.end());
  }
  std::size_t removed = 0;
  for (const Item& item : due) {
    const auto done = item.is_directory ? remove_folder(files, item.path) : files.remove_file(item.path);
    if (done) ++removed;
    if (done || done.error().is_not_found()) continue;
    // NFS keeps a removed file under another name until it is closed.
    const bool may_pass = done.error().may_be_in_use() || done.error().code == ENOTEMPTY ||
                          done.error().is_no_space() || done.error().is_too_many_files();
    if (may_pass && item.pause_ms < kMaxDeletionPauseMs) {
      const MutexLock lock(mutex_);
      items_.push_back({item.path, now_ms + item.pause_ms, item.is_directory, 2 * item.pause_ms});
    } else {
      deletions_logger.warn("Cannot remove ", item.path, ": ", done.error().to_string());
    }
  }
  return removed;
}

std::size_t PendingDeletions::size() const {
  const MutexLock lock(mutex_);
  return items_.size();
}

}  // namespace barnabas::storage
