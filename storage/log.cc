#include "storage/log.h"

#include <algorithm>
#include <cerrno>

#include "common/assert.h"
#include "common/logging.h"
#include "common/text.h"
#include "storage/damage/log_repair.h"
#include "storage/log_loader.h"
#include "storage/partition_folder.h"
#include "storage/partition_metadata.h"
#include "storage/segment.h"

namespace barnabas::storage {
namespace {

const Logger segments_logger("storage.Log");

// The background check makes a removed folder again, so the operation can be repeated as if space was short.
bool awaits_folder(const LogEnvironment& environment, const std::string& folder, const IoError& error) {
  return error.is_not_found() && environment.on_suspicion && is_folder_removed(environment.files, folder);
}

}  // namespace

Log::Log(LogEnvironment& environment, LogIdentity identity, std::shared_ptr<const LogConfig> config)
    : environment_(environment),
      partition_(std::move(identity.partition)),
      config_(std::move(config)),
      directory_(std::make_shared<const std::string>(std::move(identity.directory))),
      topic_id_(identity.topic_id) {}

Log::~Log() = default;

StorageResult<std::shared_ptr<Log>> Log::open(LogEnvironment& environment, LogIdentity identity,
                                              std::shared_ptr<const LogConfig> config,
                                              const LogOpenOptions& options) {
  const Uuid topic_id = identity.topic_id;
  std::shared_ptr<Log> log(new Log(environment, std::move(identity), std::move(config)));
  if (auto done = LogLoader(*log, options).load(); !done) return std::unexpected(done.error());
  if (!topic_id.is_zero())
    if (auto done = log->set_topic_id(topic_id); !done) return std::unexpected(done.error());
  return log;
}

Uuid Log::topic_id() const {
  const MutexLock lock(state_);
  return topic_id_;
}

std::string Log::directory() const {
  const MutexLock lock(state_);
  return *directory_;
}

std::shared_ptr<const LogConfig> Log::config() const {
  const MutexLock lock(state_);
  return config_;
}

void Log::set_config(std::shared_ptr<const LogConfig> config) {
  const MutexLock lock(state_);
  config_ = std::move(config);
  if (!config_->is_tiered) copied_end_ = -1;
}

StorageResult<void> Log::set_topic_id(const Uuid& topic_id) {
  const MutexLock writer(writer_);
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
      const MutexLock state(state_);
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
  metadata_unsynced_.store(true);
  names_unsynced_.store(true);
  const MutexLock state(state_);
  topic_id_ = topic_id;
  return {};
}

StorageResult<void> Log::check_open() const {
  if (is_offline())
    return fail(StorageErrorCode::kDirectoryOffline, concat("the directory of ", partition_, " is offline"));
  if (closed_) return fail(StorageErrorCode::kClosed, concat(partition_, " is closed"));
  return {};
}

std::unexpected<StorageError> Log::io_failure(const IoError& error) const {
  if (error.is_no_space() && environment_.on_full) environment_.on_full(parent_path(directory()));
  if (error.is_no_space() || error.is_too_many_files()) return std::unexpected(to_storage_error(error));
  if (error.code == EAGAIN) return fail(StorageErrorCode::kNoSpace, error.to_string());  // cached_reads.h
  // Damaged records affect only their partition, not the disk.
  if (error.code == EBADMSG) return fail(StorageErrorCode::kCorruptRecord, error.to_string());
  // The files of a deleted partition are removed while late reads still refer to them.
  if (closed_ && error.is_not_found()) return fail(StorageErrorCode::kClosed, error.to_string());
  if (awaits_folder(environment_, directory(), error))
    return fail(StorageErrorCode::kNoSpace, error.to_string());
  return fatal_failure(error);
}

std::unexpected<StorageError> Log::sync_failure(const IoError& error) const {
  if (error.is_too_many_files()) return std::unexpected(to_storage_error(error));
  if (awaits_folder(environment_, directory(), error))
    return fail(StorageErrorCode::kNoSpace, error.to_string());
  return fatal_failure(error);
}

std::unexpected<StorageError> Log::fatal_failure(const IoError& error) const {
  offline_.store(true, std::memory_order_release);
  segments_logger.error("I/O error in ", partition_, ": ", error.to_string());
  if (environment_.on_io_error) environment_.on_io_error(parent_path(directory()), error);
  return std::unexpected(StorageError{StorageErrorCode::kIo, error.to_string()});
}

void Log::set_offline() {
  offline_.store(true, std::memory_order_release);
  report_change();
}

void Log::set_lacks_space(bool lacks) {
  if (lacks_space_.exchange(lacks) != lacks) report_change();
}

void Log::report_change() const {
  if (environment_.on_change) environment_.on_change(partition_);
}

void Log::set_offsets(std::int64_t log_start, std::int64_t local_start, std::int64_t log_end) {
  local_start_offset_.store(local_start, std::memory_order_release);
  log_start_offset_.store(log_start, std::memory_order_release);
  log_end_offset_.store(log_end, std::memory_order_release);
}

std::int64_t Log::set_high_watermark(std::int64_t offset) {
  const MutexLock state(state_);
  offset = std::clamp(offset, local_start_offset(), std::max(local_start_offset(), log_end_offset()));
  high_watermark_.store(offset, std::memory_order_release);
  producers_.on_high_watermark(offset);
  update_stable_offset();
  return offset;
}

void Log::raise_high_watermark(std::int64_t offset) {
  const MutexLock state(state_);
  offset = std::min(offset, log_end_offset());
  if (offset <= high_watermark()) return;
  high_watermark_.store(offset, std::memory_order_release);
  producers_.on_high_watermark(offset);
  update_stable_offset();
}

// Every change of the offsets ends here.
void Log::update_stable_offset() {
  ASSERT(log_start_offset() <= high_watermark() && high_watermark() <= log_end_offset());
  std::int64_t stable = high_watermark();
  if (const auto unstable = producers_.first_unstable_offset())
    stable = std::min(stable, std::max(*unstable, log_start_offset()));
  last_stable_offset_.store(stable, std::memory_order_release);
}

std::int32_t Log::latest_epoch() const {
  const MutexLock state(state_);
  const auto latest = epochs_.latest();
  return latest ? latest->epoch : -1;
}

std::optional<std::int32_t> Log::epoch_of(std::int64_t offset) const {
  const MutexLock state(state_);
  return epochs_.epoch_of(offset);
}

EpochEndOffset Log::end_offset_for_epoch(std::int32_t epoch) const {
  const MutexLock state(state_);
  return epochs_.end_offset_for(epoch, log_end_offset());
}

std::vector<EpochEntry> Log::epochs() const {
  const MutexLock state(state_);
  const auto entries = epochs_.entries();
  return {entries.begin(), entries.end()};
}

std::vector<ActiveProducer> Log::active_producers() const {
  const MutexLock state(state_);
  std::vector<ActiveProducer> all;
  all.reserve(producers_.size());
  for (const ProducerEntry& entry : producers_.entries())
    all.push_back({.producer_id = entry.producer_id,
                   .producer_epoch = entry.epoch,
                   .last_sequence = entry.last_sequence(),
                   .last_timestamp = entry.last_timestamp,
                   .coordinator_epoch = entry.coordinator_epoch,
                   .transaction_start_offset = entry.transaction_first_offset,
                   .last_data_offset = entry.has_batches() ? entry.last_batch().last_offset : -1});
  return all;
}

std::optional<ProducerEntry> Log::producer(std::int64_t producer_id) const {
  const MutexLock state(state_);
  const ProducerEntry* entry = producers_.find(producer_id);
  return entry == nullptr ? std::nullopt : std::optional(*entry);
}

VerificationGuard Log::begin_verification(const VerificationRequest& request) {
  const MutexLock state(state_);
  return producers_.begin_verification(request, environment_.clock.wall_ms());
}

// Entries that expired before this process started have left no trace, except for the age of the log.
bool Log::may_have_expired(std::int64_t producer_id) const {
  {
    const MutexLock lock(state_);
    if (producer_id <= producers_.highest_expired()) return true;
  }
  if (log_end_offset() == 0) return false;
  // Unlike a deletion, compaction and tiering keep the entries of the records that they remove.
  if (log_start_offset() > 0) return true;
  const auto oldest = search_local(0);
  const auto segments = copy_segments();
  if (!oldest || segments.empty()) return true;
  const std::int64_t since_ms = *oldest ? (*oldest)->timestamp : segments.front()->modified_ms().value_or(0);
  return environment_.clock.wall_ms() - since_ms >= environment_.producer_expiration_ms;
}

std::size_t Log::expire_producers() {
  const MutexLock state(state_);
  const std::int64_t age_ms = environment_.producer_expiration_ms;
  return producers_.expire(clock().wall_ms() + clock().skipped_ms(age_ms), age_ms);
}

std::vector<Log::SegmentPtr> Log::copy_segments() const {
  const MutexLock state(state_);
  return segments_;
}

Log::SegmentPtr Log::segment_of(std::int64_t offset) const {
  const auto above = std::upper_bound(
      segments_.begin(), segments_.end(), offset,
      [](std::int64_t at, const SegmentPtr& segment) { return at < segment->base_offset(); });
  return above == segments_.begin() ? nullptr : *std::prev(above);
}

std::int64_t Log::first_base_offset() const {
  const MutexLock state(state_);
  return segments_.empty() ? 0 : segments_.front()->base_offset();
}

std::vector<SegmentInfo> Log::segments() const {
  std::vector<SegmentInfo> all;
  for (const SegmentPtr& segment : copy_segments()) {
    const auto largest = segment->largest_timestamp();
    all.push_back({segment->base_offset(), segment->size(), largest ? largest->timestamp : -1});
  }
  return all;
}

StorageResult<void> Log::rename_directory(const std::string& directory) {
  const MutexLock swap(swap_);
  const MutexLock writer(writer_);
  const MutexLock flusher(flusher_);
  const std::string before = this->directory();
  const FolderFate fate = directory.ends_with("-delete") ? FolderFate::kDiscarded : FolderFate::kNeeded;
  if (fate == FolderFate::kDiscarded)
    if (auto done = LogRepair(*this).restore_folder(); !done) return done;
  if (auto done = rename_partition_folder(environment_.files, copy_segments(), before, directory, fate);
      !done)
    return io_failure(done.error());
  environment_.deletions.directory_renamed(before, directory);
  const auto shared = std::make_shared<const std::string>(directory);
  {
    const MutexLock state(state_);
    directory_ = shared;
    for (const SegmentPtr& segment : segments_) segment->set_directory(shared);
  }
  ++renames_;
  return {};
}

bool Log::moved_since(std::uint32_t seen, const IoError& error) const {
  if (!error.is_not_found()) return false;
  const MutexLock swap(swap_);
  return renames_ != seen;
}

void Log::abandon() {
  const MutexLock swap(swap_);
  const MutexLock writer(writer_);
  const MutexLock flusher(flusher_);
  closed_ = abandoned_ = true;
  for (const SegmentPtr& segment : copy_segments()) segment->close_files();
}

}  // namespace barnabas::storage
