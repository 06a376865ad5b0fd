#include "storage/log/log_folder.h"

#include <cerrno>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/log/partition_folder.h"
#include "storage/log/partition_metadata.h"

namespace barnabas::storage {
namespace {

const Logger folder_logger("storage.Log");

// The background check makes a removed folder again, so the operation can be repeated as if space was short.
bool awaits_folder(const LogEnvironment& environment, const std::string& folder, const IoError& error) {
  return error.is_not_found() && environment.on_suspicion && is_folder_removed(environment.files, folder);
}

}  // namespace

LogFolder::LogFolder(const LogLocks& locks, LogEnvironment& environment, LogIdentity identity)
    : locks_(locks),
      environment_(environment),
      partition_(std::move(identity.partition)),
      directory_(std::make_shared<const std::string>(std::move(identity.directory))),
      topic_id_(identity.topic_id) {}

void LogFolder::assume_topic_id(const Uuid& found) {
  const MutexLock state(locks_.state());
  if (topic_id_.is_zero()) topic_id_ = found;
}

Uuid LogFolder::topic_id() const {
  const MutexLock lock(locks_.state());
  return topic_id_;
}

StorageResult<void> LogFolder::set_topic_id(const Uuid& topic_id) {
  const MutexLock writer(locks_.writer());
  if (auto done = check_open(); !done) return done;
  const std::string path = join_path(directory(), kPartitionMetadataName);
  const auto content = read_file(environment_.files, path);
  if (content && !content->empty()) {
    const auto known = parse_partition_metadata(as_text(*content));
    // A crash right after the creation may have left any bytes in the file. The controller has the right id.
    if (known && *known != topic_id)
      return fail(StorageErrorCode::kInconsistentTopicId,
                  concat(path, " holds topic id ", *known, ", not ", topic_id));
    if (known) {
      const MutexLock state(locks_.state());
      topic_id_ = topic_id;
      return {};
    }
  } else if (!content && !content.error().is_not_found()) {
    return io_failure(content.error());
  }
  auto file = environment_.files.open(path, OpenMode::kTruncate);
  if (!file) return io_failure(file.error());
  if (auto done = (*file)->write_at(0, as_bytes(partition_metadata_text(topic_id))); !done)
    return io_failure(done.error());
  note_new_metadata();
  note_new_names();
  const MutexLock state(locks_.state());
  topic_id_ = topic_id;
  return {};
}

std::string LogFolder::directory() const {
  const MutexLock lock(locks_.state());
  return *directory_;
}

bool LogFolder::moved_since(std::uint32_t seen, const IoError& error) const {
  return error.is_not_found() && try_moved_since(seen, Waiting::kAllowed) == true;
}

std::optional<bool> LogFolder::try_moved_since(std::uint32_t seen, Waiting waiting) const {
  if (!locks_.swap().try_lock_for(lock_time_of(waiting))) return std::nullopt;
  const MutexLock swap(locks_.swap(), std::adopt_lock);
  return renames_ != seen;
}

StorageResult<void> LogFolder::restore() {
  const std::string folder = directory();
  if (!is_folder_removed(files(), folder)) return {};
  folder_logger.warn(folder, " was removed, and is made again. To delete a topic, use kafka-topics");
  auto done = make_directories(files(), folder);
  // It is a link, whose target is gone.
  if (const auto made = files().info(folder); done && !made) return fatal_failure(made.error());
  if (const Uuid id = topic_id(); done && !id.is_zero())
    done = replace_file(files(), join_path(folder, kPartitionMetadataName),
                        as_bytes(partition_metadata_text(id)));
  return done ? StorageResult<void>() : io_failure(done.error());
}

StorageResult<void> LogFolder::sync_metadata() {
  // The mutex keeps other threads from seeing the flags cleared before the sync is complete.
  const MutexLock flusher(locks_.flusher());
  if (is_abandoned()) return {};
  return sync_metadata_locked();
}

StorageResult<void> LogFolder::sync_metadata_locked() {
  const std::string directory = this->directory();
  if (metadata_unsynced_.exchange(false)) {
    auto file = environment_.files.open(join_path(directory, kPartitionMetadataName), OpenMode::kReadWrite);
    if (!file) metadata_unsynced_.store(true);
    if (!file) return io_failure(file.error());
    if (auto done = (*file)->sync(); !done) return sync_failure(done.error());
    // The entry of the partition in the log directory.
    if (auto done = environment_.files.sync_directory(parent_path(directory)); !done) {
      metadata_unsynced_.store(true);
      return sync_failure(done.error());
    }
  }
  if (names_unsynced_.exchange(false))
    if (auto done = environment_.files.sync_directory(directory); !done) {
      names_unsynced_.store(true);
      return sync_failure(done.error());
    }
  return {};
}

// A change counts before it sets its flag, so none is lost.
void LogFolder::note_synced(std::uint32_t changes) {
  for (std::atomic<bool>* unsynced : {&metadata_unsynced_, &names_unsynced_})
    if (unsynced->exchange(false) && changes_ != changes) *unsynced = true;
}

void LogFolder::set_offline() {
  offline_.store(true, std::memory_order_release);
  report_change();
}

void LogFolder::set_lacks_space(bool lacks) {
  if (lacks_space_.exchange(lacks) != lacks) report_change();
}

StorageResult<void> LogFolder::check_open() const {
  if (is_offline())
    return fail(StorageErrorCode::kDirectoryOffline, concat("the directory of ", partition_, " is offline"));
  if (is_closed()) return fail(StorageErrorCode::kClosed, concat(partition_, " is closed"));
  return {};
}

void LogFolder::report_change() const {
  if (environment_.on_change) environment_.on_change(partition_);
}

std::unexpected<StorageError> LogFolder::io_failure(const IoError& error) const {
  if (error.is_no_space() && environment_.on_full) environment_.on_full(parent_path(directory()));
  if (error.is_no_space() || error.is_too_many_files()) return std::unexpected(to_storage_error(error));
  if (error.code == EAGAIN) return fail(StorageErrorCode::kNoSpace, error.to_string());  // cached_reads.h
  // Damaged records affect only their partition, not the disk.
  if (error.code == EBADMSG) return fail(StorageErrorCode::kCorruptRecord, error.to_string());
  // The files of a deleted partition are removed while late reads still refer to them.
  if (is_closed() && error.is_not_found()) return fail(StorageErrorCode::kClosed, error.to_string());
  if (awaits_folder(environment_, directory(), error))
    return fail(StorageErrorCode::kNoSpace, error.to_string());
  return fatal_failure(error);
}

std::unexpected<StorageError> LogFolder::sync_failure(const IoError& error) const {
  if (error.is_too_many_files()) return std::unexpected(to_storage_error(error));
  if (awaits_folder(environment_, directory(), error))
    return fail(StorageErrorCode::kNoSpace, error.to_string());
  return fatal_failure(error);
}

std::unexpected<StorageError> LogFolder::fatal_failure(const IoError& error) const {
  offline_.store(true, std::memory_order_release);
  folder_logger.error("I/O error in ", partition_, ": ", error.to_string());
  if (environment_.on_io_error) environment_.on_io_error(parent_path(directory()), error);
  return std::unexpected(StorageError{StorageErrorCode::kIo, error.to_string()});
}

StorageError LogFolder::report_io_error(const IoError& error) const {
  if (error.is_not_found()) return {StorageErrorCode::kNotFound, error.to_string()};
  return io_failure(error).error();
}

}  // namespace barnabas::storage
