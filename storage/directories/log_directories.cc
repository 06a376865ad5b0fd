#include "storage/directories/log_directories.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/log/log_parts.h"

namespace barnabas::storage {
namespace {

const Logger log_dirs_logger("storage.LogManager");

}  // namespace

StorageResult<void> LogDirectories::settle_identities(const std::string& cluster_id, std::int32_t node_id,
                                                      Random& random) {
  std::vector<std::optional<LogDirectory::Identity>> identities(directories_.size());
  std::set<Uuid> ids;
  cluster_id_ = cluster_id;
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    LogDirectory& directory = *directories_[i];
    if (!directory.is_online()) continue;
    auto identity = directory.read_identity();
    if (!identity && identity.error().code == StorageErrorCode::kIo) {
      set_offline(directory.path(), identity.error().to_string());
      continue;
    }
    if (!identity) return std::unexpected(identity.error());
    identities[i] = *identity;
    if (!*identity) continue;
    if (cluster_id_.empty()) cluster_id_ = (*identity)->cluster_id;
    const auto mismatch = [&](std::string_view what, const auto& found, const auto& wanted) {
      return fail(StorageErrorCode::kInvalidFile,
                  concat(directory.path(), " belongs to ", what, ' ', found, ", not to ", wanted,
                         ", according to its meta.properties. If it is this node's directory, start with the "
                         "stored id. Otherwise use another directory"));
    };
    if ((*identity)->cluster_id != cluster_id_)
      return mismatch("cluster", (*identity)->cluster_id, cluster_id_);
    if ((*identity)->node_id != node_id) return mismatch("node", (*identity)->node_id, node_id);
    if ((*identity)->directory_id && !ids.insert(*(*identity)->directory_id).second)
      return fail(StorageErrorCode::kInvalidFile,
                  concat("two log directories have the id ", directory.id(), ", so ", directory.path(),
                         " and another one are copies of each other, or the same directory. Keep only the "
                         "one with the latest records in log.dirs"));
  }
  if (cluster_id_.empty())
    return fail(StorageErrorCode::kNotFound,
                "no meta.properties in the log directories and no cluster id given");
  bool any_online = false;
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    LogDirectory& directory = *directories_[i];
    if (!directory.is_online()) continue;
    files_.prepare_start(directory.path());
    if (auto done = directory.complete_identity(identities[i], cluster_id_, node_id, random); !done)
      set_offline(directory.path(), done.error().to_string());
    any_online |= directory.is_online();
  }
  if (!any_online)
    return fail(StorageErrorCode::kIo,
                "no log directory can be used. Fix the errors that the log shows earlier, and start again");
  return {};
}

std::optional<std::int64_t> LogDirectories::previous_broker_epoch() const {
  std::optional<std::int64_t> epoch;
  for (const auto& directory : directories_) {
    if (!directory->holds_partitions) continue;
    const auto here = directory->previous_broker_epoch();
    if (!directory->is_online() || !here || (epoch && *epoch != *here)) return std::nullopt;
    epoch = here;
  }
  return epoch;
}

void LogDirectories::release_locks() {
  for (const auto& directory : directories_) directory->unlock();
}

LogDirectory* LogDirectories::find(const std::string& path) const {
  for (const auto& directory : directories_)
    if (directory->path() == path) return directory.get();
  return nullptr;
}

LogDirectory* LogDirectories::choose(const Uuid& directory_id) const {
  std::vector<LogDirectory*> online;
  for (const auto& directory : directories_) {
    if (!directory->is_online() || !directory->holds_partitions) continue;
    if (!directory_id.is_zero() && directory->id() == directory_id) return directory.get();
    online.push_back(directory.get());
  }
  if (online.size() < 2) return online.empty() ? nullptr : online.front();
  // Nobody knows how large the log will become, so each disk gets logs in proportion to its size.
  const auto rank = [this](const LogDirectory* directory) {
    const DiskSpace space = files_.disk_space(directory->path()).value_or(DiskSpace());
    return std::tuple(directory->is_cordoned(), directory->is_full.load(),
                      space.usable_bytes < space.total_bytes / 5,
                      static_cast<double>(directory->partition_count + 1) /
                          static_cast<double>(std::max<std::int64_t>(space.total_bytes, 1)));
  };
  return *std::ranges::min_element(online, {}, rank);
}

std::optional<LogDirectories::DirectoryState> LogDirectories::state_of(const std::string& path) const {
  const LogDirectory* directory = find(path);
  if (directory == nullptr || !directory->holds_partitions) return std::nullopt;
  return DirectoryState{directory->is_online(), directory->is_cordoned()};
}

std::vector<DirectoryDescription> LogDirectories::describe() const {
  std::vector<DirectoryDescription> all;
  for (const auto& directory : directories_) {
    if (!directory->holds_partitions) continue;
    DirectoryDescription& description = all.emplace_back();
    description.path = directory->path();
    description.id = directory->id();
    description.online = directory->is_online();
    description.cordoned = directory->is_cordoned();
    if (!description.online) continue;
    if (const auto space = files_.disk_space(directory->path())) {
      description.total_bytes = space->total_bytes;
      description.usable_bytes = space->usable_bytes;
    }
    for (const auto& log : table_.logs_in(*directory)) {
      const auto current = table_.find(log->partition());
      const bool is_future = current != log;
      const std::int64_t goal = is_future && current ? current->log_end_offset() : log->high_watermark();
      description.partitions.push_back({.partition = log->partition(),
                                        .size_bytes = log->size_bytes(),
                                        .offset_lag = std::max<std::int64_t>(0, goal - log->log_end_offset()),
                                        .is_future = is_future});
    }
  }
  return all;
}

std::int64_t LogDirectories::bytes_of_removed(const std::string& path) const {
  const auto list = [this](const std::string& folder) {
    return files_.list(folder).value_or(std::vector<DirectoryEntry>());
  };
  std::int64_t bytes = 0;
  for (const DirectoryEntry& entry : list(path)) {
    if (!entry.is_directory || !entry.name.ends_with("-delete")) continue;
    const std::string folder = join_path(path, entry.name);
    for (const DirectoryEntry& file : list(folder))
      if (file.name.ends_with(".log"))
        bytes += files_.info(join_path(folder, file.name)).value_or(FileInfo()).size;
  }
  return bytes;
}

std::vector<Uuid> LogDirectories::online_ids() const {
  std::vector<Uuid> ids;
  for (const auto& directory : directories_)
    if (directory->is_online() && directory->holds_partitions) ids.push_back(directory->id());
  return ids;
}

std::vector<std::string> LogDirectories::offline_paths() const {
  std::vector<std::string> paths;
  for (const auto& directory : directories_)
    if (!directory->is_online()) paths.push_back(directory->path());
  return paths;
}

void LogDirectories::set_cordoned(const std::vector<std::string>& paths) {
  for (const auto& directory : directories_)
    directory->set_cordoned(std::find(paths.begin(), paths.end(), directory->path()) != paths.end());
}

bool LogDirectories::takes_new_partitions() const {
  return std::any_of(directories_.begin(), directories_.end(), [](const auto& directory) {
    return directory->holds_partitions && directory->is_online() && !directory->is_cordoned();
  });
}

void LogDirectories::sync_removals() {
  for (const auto& directory : directories_) {
    if (!directory->has_unsynced_removals.exchange(false) || !directory->is_online()) continue;
    if (const auto done = files_.sync_directory(directory->path()); !done) {
      directory->has_unsynced_removals = true;
      failed(*directory, std::unexpected(to_storage_error(done.error())));
    }
  }
}

bool LogDirectories::failed(LogDirectory& directory, const StorageResult<void>& done) {
  if (done) return false;
  if (done.error().code == StorageErrorCode::kNoSpace)
    log_dirs_logger.error(directory.path(), ": ", done.error().to_string());
  else
    set_offline(directory.path(), done.error().to_string());
  return true;
}

void LogDirectories::set_offline(const std::string& path, const std::string& reason) {
  LogDirectory* directory = find(path);
  if (directory == nullptr || !directory->set_offline()) return;
  log_dirs_logger.error("Log directory ", path, " goes offline: ", reason);
  table_.set_offline_in(*directory);
  if (on_offline_) on_offline_(directory->id(), path);
}

void LogDirectories::set_on_offline(std::function<void(const Uuid&, const std::string&)> listener) {
  on_offline_ = std::move(listener);
}

void LogDirectories::set_full(LogDirectory& directory) {
  if (directory.is_full.exchange(true)) return;
  log_dirs_logger.error("Log directory ", directory.path(), " is full; free some space");
  if (on_full_) on_full_();
}

std::vector<Uuid> LogDirectories::check_space() {
  std::vector<Uuid> full;
  std::set<const Log*> cramped;
  for (const auto& directory : directories_) {
    if (!directory->is_full || !directory->is_online()) continue;
    const bool is_full = !has_space(files_, join_path(directory->path(), "barnabas.space"));
    directory->is_full = is_full;
    for (const auto& log : table_.logs_in(*directory))
      if (is_full) cramped.insert(log.get());
    if (is_full)
      full.push_back(directory->id());
    else
      log_dirs_logger.info("Log directory ", directory->path(), " has free space again");
  }
  // A log may have moved since the last call.
  for (const auto& log : table_.logs()) log->parts().folder.set_lacks_space(cramped.contains(log.get()));
  return full;
}

}  // namespace barnabas::storage
