#include "controller/log/metadata_log.h"

#include <algorithm>
#include <cerrno>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/damage/log_repair.h"
#include "storage/damage/salvage.h"
#include "storage/log/log.h"
#include "storage/log/log_retention.h"
#include "storage/log/segment.h"
#include "storage/recovery/open_log.h"

namespace barnabas::controller {

namespace {

const Logger metadata_log_logger("controller.MetadataLog");
constexpr std::string_view kQuorumState = "quorum-state";
constexpr std::int64_t kReadBytes = 4 << 20;

// kIo ends the process, so it is only for failures of the disk.
ErrorKind kind_of(const storage::StorageError& error) {
  using Code = storage::StorageErrorCode;
  if (error.code == Code::kNoSpace)
    return error.lacks_descriptors ? ErrorKind::kNoDescriptor : ErrorKind::kNoSpace;
  if (error.code == Code::kIo || error.code == Code::kDirectoryOffline) return ErrorKind::kIo;
  const bool is_damage = error.code == Code::kCorruptRecord || error.code == Code::kDamaged;
  return is_damage ? ErrorKind::kDamaged : ErrorKind::kRefused;
}

ErrorKind kind_of(const storage::IoError& error) {
  return kind_of(storage::to_storage_error(error));
}

std::unexpected<MetadataError> failed(std::string_view what, const auto& error) {
  return error_of(kind_of(error), what, ": ", error);
}

storage::IoResult<void> copy_log_file(storage::FileSystem& files, const std::string& from,
                                      const std::string& to) {
  const auto source = files.open(from, storage::OpenMode::kRead);
  if (!source) return unexpected(source.error());
  const auto copy = files.open(to, storage::OpenMode::kTruncate);
  if (!copy) return unexpected(copy.error());
  Buffer bytes(kReadBytes);
  for (std::int64_t position = 0;; position += kReadBytes) {
    const auto got = (*source)->read_at(position, bytes);
    if (!got) return unexpected(got.error());
    if (*got == 0) return {};
    if (auto done = (*copy)->write_at(position, ByteView(bytes).first(*got)); !done) return done;
  }
}

}  // namespace

bool log_replaces_snapshot(std::int64_t log_start, std::int64_t log_end, std::int64_t older_end,
                           std::int64_t snapshot_end) {
  return log_start <= older_end && log_end >= std::max<std::int64_t>(snapshot_end, 1);
}

MetadataLog::MetadataLog(storage::LogEnvironment& environment, MetadataLogConfig config)
    : environment_(environment),
      config_(std::move(config)),
      directory_(storage::join_path(config_.metadata_directory, kMetadataPartitionDirectory)),
      trial_directory_(storage::join_path(directory_, "trial")) {}

MetadataLog::~MetadataLog() {
  if (!is_trial_) return;
  log_.reset();
  (void)storage::remove_tree(environment_.files, trial_directory_);  // otherwise the next start does
}

MetadataResult<std::unique_ptr<MetadataLog>> MetadataLog::open(storage::LogEnvironment& environment,
                                                               MetadataLogConfig config) {
  std::unique_ptr<MetadataLog> log(new MetadataLog(environment, std::move(config)));
  if (auto done = log->prepare_directory(); !done) return unexpected(std::move(done.error()));
  if (const auto opened = log->open_log(log->directory_, true); !opened) {
    if (opened.error().code != storage::StorageErrorCode::kDamaged)
      return failed("metadata log", opened.error());
    if (auto done = log->open_trial(); !done) return unexpected(std::move(done.error()));
  }
  auto examined = log->find_loss();
  if (examined && log->is_trial_ && !log->loss_) {
    examined = log->end_trial();
    if (examined) examined = log->find_loss();
  }
  if (!examined) return unexpected(std::move(examined.error()));
  if (log->loss_) return log;
  if (auto done = log->check_snapshots(); !done) return unexpected(std::move(done.error()));
  return log;
}

MetadataResult<void> MetadataLog::prepare_directory() {
  auto& files = environment_.files;
  if (auto made = storage::make_directories(files, directory_); !made)
    return failed("metadata log", made.error());
  const auto entries = files.list(directory_);
  if (!entries) return failed("metadata log", entries.error());
  for (const auto& entry : *entries) {
    const bool leftover = entry.name.ends_with(".checkpoint.part") ||
                          entry.name.ends_with(".checkpoint.deleted") ||
                          entry.name.ends_with(".checkpoint.tmp");
    if (storage::join_path(directory_, entry.name) == trial_directory_) {
      if (auto gone = storage::remove_tree(files, trial_directory_); !gone)
        return failed("metadata log", gone.error());
    } else if (leftover) {
      if (auto gone = files.remove_file(storage::join_path(directory_, entry.name)); !gone) {
        return failed("metadata log", gone.error());
      }
    } else if (const auto id = parse_snapshot_name(entry.name)) {
      snapshots_.push_back(*id);
    }
  }
  std::sort(snapshots_.begin(), snapshots_.end());
  return {};
}

storage::StorageResult<void> MetadataLog::open_log(const std::string& directory, bool refuses_damage) {
  auto log_config = std::make_shared<storage::LogConfig>();
  log_config->segment_bytes = config_.segment_bytes;
  log_config->segment_ms = config_.segment_ms;
  log_config->retention_bytes = -1;
  log_config->retention_ms = -1;
  log_config->cleanup_delete = false;  // clean() deletes old segments, by snapshots
  storage::LogIdentity identity;
  identity.partition = {"__cluster_metadata", 0};
  identity.topic_id = Uuid::reserved(1);
  identity.directory = directory;
  // Opened as after an unclean shutdown: the whole log is verified, and a torn end is cut off.
  auto log = storage::open_log(environment_, std::move(identity), std::move(log_config),
                               {.is_always_synced = true, .refuses_damage = refuses_damage});
  if (!log) return unexpected(std::move(log.error()));
  log_ = std::move(*log);
  return log_->sync_metadata();
}

MetadataResult<void> MetadataLog::open_trial() {
  constexpr std::string_view kWhat = "the metadata log is damaged, and a copy of it cannot be examined";
  auto& files = environment_.files;
  is_trial_ = true;
  const auto entries = files.list(directory_);
  if (!entries) return failed(kWhat, entries.error());
  if (auto made = files.make_directory(trial_directory_); !made) return failed(kWhat, made.error());
  for (const auto& entry : *entries) {
    if (entry.is_directory || entry.name.ends_with(".damaged") || parse_snapshot_name(entry.name)) continue;
    if (auto done = copy_log_file(files, storage::join_path(directory_, entry.name),
                                  storage::join_path(trial_directory_, entry.name));
        !done)
      return failed(kWhat, done.error());
  }
  if (auto opened = open_log(trial_directory_, false); !opened) return failed(kWhat, opened.error());
  return {};
}

MetadataResult<void> MetadataLog::end_trial() {
  is_trial_ = false;
  log_.reset();
  if (auto gone = storage::remove_tree(environment_.files, trial_directory_); !gone)
    return failed("metadata log", gone.error());
  if (auto opened = open_log(directory_, false); !opened) return failed("metadata log", opened.error());
  return {};
}

// The timestamp of the batch of metadata records that ends at `offset`; -1 if there is none.
std::int64_t MetadataLog::time_of_records_before(std::int64_t offset) const {
  const Buffer bytes = read(offset - 1, 1).value_or(Buffer());
  records::BatchView batch;
  const bool is_found = records::BatchSplitter(bytes).next(batch) == records::SplitOutcome::kBatch;
  return is_found && !batch.is_control() && batch.next_offset() == offset ? batch.max_timestamp() : -1;
}

MetadataResult<void> MetadataLog::find_loss() {
  const auto damage = log_->damage();
  const bool is_damaged = log_->is_damaged();
  // An older snapshot, or the log from its first record, replaces a damaged snapshot.
  while (!snapshots_.empty()) {
    const auto bytes = snapshot_bytes(snapshots_.back());
    if (!bytes) return unexpected(bytes.error());
    auto content = read_snapshot(*bytes);
    const std::int64_t end = snapshots_.back().end_offset;
    const std::int64_t older_end = snapshots_.size() > 1 ? snapshots_[snapshots_.size() - 2].end_offset : 0;
    const bool is_replaceable = !is_damaged && log_replaces_snapshot(log_->log_start_offset(),
                                                                     log_->log_end_offset(), older_end, end);
    if (content && is_replaceable && content->last_contained_ms < time_of_records_before(end))
      content = error_of(ErrorKind::kDamaged, "it is older than its name says");
    if (content) {
      read_at_start_.emplace(snapshots_.back(), std::move(*content));
      break;
    }
    const std::string path = path_of(snapshots_.back());
    if (!is_replaceable) {
      loss_ = {0, concat(path, " is damaged: ", content.error())};
      return {};
    }
    metadata_log_logger.warn("Reading the log in place of the damaged snapshot ", path, ": ",
                             content.error());
    if (auto moved = environment_.files.rename(path, path + ".damaged"); !moved)
      return failed("snapshot", moved.error());
    snapshots_.pop_back();
  }
  const std::int64_t snapshot_end = snapshots_.empty() ? 0 : snapshots_.back().end_offset;
  if (log_->log_start_offset() > snapshot_end)
    loss_ = {0, concat("the metadata log in ", directory_, " starts at offset ", log_->log_start_offset(),
                       ", but no snapshot contains the records before it")};
  if (loss_) return {};
  if (!is_damaged) {
    // The inventory that knew of the damage may be gone, or there never was one. This log has no other gaps.
    std::int64_t next = std::max(snapshot_end, log_->log_start_offset());
    const auto whole = for_each_batch(next, log_->log_end_offset(), [&next](const records::BatchView& batch) {
      if (batch.base_offset() > next || storage::is_filler(batch))
        return MetadataResult<void>(error_of(ErrorKind::kDamaged, ""));
      next = batch.next_offset();
      return MetadataResult<void>();
    });
    if (!whole && !whole.error().message.empty()) return whole;
    if (next < log_->log_end_offset())
      loss_ = {next, concat(directory_, " lacks the record at offset ", next)};
    return {};
  }
  if (damage->from < damage->to && damage->to > snapshot_end) {
    loss_ = {std::max(damage->from, snapshot_end), concat(directory_, '/', damage->cause)};
    return {};
  }
  // Other nodes get the snapshot instead of the damaged records.
  if (damage->from < damage->to) {
    log_->set_high_watermark(snapshot_end);
    if (auto moved = log_->delete_records_before(std::min(snapshot_end, log_->log_end_offset())); !moved)
      return failed("metadata log", moved.error());
  }
  if (auto done = storage::LogRepair(*log_).give_up(); !done) return failed("metadata log", done.error());
  return {};
}

MetadataResult<void> MetadataLog::cut_at_loss(bool keeps_start) {
  const std::int64_t offset = keeps_start ? loss_->offset : 0;
  loss_.reset();
  if (is_trial_)
    if (auto done = end_trial(); !done) return done;
  for (; !snapshots_.empty() && (!keeps_start || snapshots_.back().end_offset > offset);
       snapshots_.pop_back()) {
    const std::string path = path_of(snapshots_.back());
    if (auto moved = environment_.files.rename(path, path + ".damaged"); !moved)
      return failed("snapshot", moved.error());
  }
  // The intact records after the loss may be the only copy.
  for (const auto& segment : log_->cleaning_view().segments) {
    const auto file = segment->file();
    if (!file) return failed("metadata log", file.error());
    if (auto kept = storage::set_aside(environment_.files, directory_, offset, **file, 0, segment->size());
        !kept)
      return failed("metadata log", kept.error());
  }
  // Fillers stand for the lost records. They must go, also those that begin below the snapshot's end.
  const auto damage = log_->damage();
  const bool keeps_some = (!damage || damage->from == offset) && offset > log_->log_start_offset();
  auto done = keeps_some ? log_->truncate_to(offset) : log_->truncate_fully_and_start_at(offset);
  if (done) done = log_->flush();
  if (!done) return failed("metadata log", done.error());
  if (auto given_up = storage::LogRepair(*log_).give_up(); !given_up)
    return failed("metadata log", given_up.error());
  return check_snapshots();
}

// For example after a crash between storing another node's snapshot and restarting the log.
bool MetadataLog::is_behind(const SnapshotId& snapshot) const {
  const bool has_records = log_->log_end_offset() > log_->log_start_offset();
  if (snapshot.end_offset == log_->log_end_offset())
    return has_records && snapshot.epoch != log_->latest_epoch();
  return snapshot.end_offset > log_->log_end_offset() ||
         (has_records && snapshot.epoch > log_->latest_epoch());
}

MetadataResult<void> MetadataLog::check_snapshots() {
  if (!snapshots_.empty() && is_behind(snapshots_.back())) {
    metadata_log_logger.info("Snapshot ", snapshot_name(snapshots_.back()),
                             " is ahead of the metadata log; the log restarts at the end of the snapshot");
    if (auto moved = log_->truncate_fully_and_start_at(snapshots_.back().end_offset); !moved) {
      return failed("metadata log", moved.error());
    }
  }
  const std::int64_t start = log_->log_start_offset();
  while (!snapshots_.empty() && snapshots_.front().end_offset < start) {
    if (auto gone = remove_snapshot(snapshots_.front()); !gone) return gone;
  }
  return {};
}

MetadataResult<std::optional<ElectionState>> MetadataLog::load_election_state() const {
  const auto bytes = storage::read_file(environment_.files, storage::join_path(directory_, kQuorumState));
  if (!bytes && bytes.error().is_not_found()) return std::nullopt;
  if (!bytes) return failed(kQuorumState, bytes.error());
  auto state = parse_election_state(as_text(*bytes));
  if (state) return *state;
  metadata_log_logger.warn("Ignoring the damaged ", storage::join_path(directory_, kQuorumState), ": ",
                           state.error());
  return std::nullopt;
}

MetadataResult<void> MetadataLog::store_election_state(const ElectionState& state, std::int16_t kraft_version,
                                                       const VoterSet& voters) {
  const std::string text = election_state_text(state, kraft_version, voters);
  const auto done =
      storage::replace_file(environment_.files, storage::join_path(directory_, kQuorumState), as_bytes(text));
  if (!done) return failed(kQuorumState, storage::to_storage_error(done.error()));
  return {};
}

MetadataResult<void> MetadataLog::append(ByteView bytes, std::int32_t epoch) {
  const records::BatchView batch(bytes);
  storage::AppendOptions options;
  options.origin = storage::AppendOrigin::kRaftLeader;
  auto done = log_->append_as_leader(std::span(&batch, 1), epoch, options);
  if (!done) return error_of(kind_of(done.error()), done.error());
  return {};
}

MetadataResult<void> MetadataLog::flush() {
  if (restart_) {
    if (auto moved = log_->truncate_fully_and_start_at(restart_->end_offset); !moved)
      return failed("metadata log", moved.error());
    while (snapshots_.front() < *restart_)
      if (auto gone = remove_snapshot(snapshots_.front()); !gone) return gone;
    restart_.reset();
  }
  if (auto done = log_->flush(); !done) return failed("flush of the metadata log", done.error());
  // Lets the next start tell damage from a torn end. The records are durable even if this fails.
  (void)log_->store_inventory();
  return {};
}

bool MetadataLog::has_space() const {
  return storage::has_space(environment_.files, storage::join_path(directory_, "space.checkpoint.tmp"));
}

std::int64_t MetadataLog::start_offset() const {
  return log_->log_start_offset();
}

LogEnd MetadataLog::end() const {
  if (restart_) return {restart_->end_offset, restart_->epoch};
  LogEnd end{log_->log_end_offset(), log_->latest_epoch()};
  if (end.offset == log_->log_start_offset() && !snapshots_.empty()) end.epoch = snapshots_.back().epoch;
  end.epoch = std::max(end.epoch, 0);
  return end;
}

void MetadataLog::set_high_watermark(std::int64_t offset) {
  log_->set_high_watermark(offset);
}

MetadataResult<void> MetadataLog::copy(ByteView bytes) {
  records::BatchSplitter splitter(bytes);
  records::BatchView batch;
  std::vector<records::BatchView> batches;
  while (splitter.next(batch) == records::SplitOutcome::kBatch) {
    if (batch.base_offset() < log_->log_end_offset()) continue;
    if (!batch.crc_is_valid())
      return error_of(ErrorKind::kDamaged, "I/O error: the leader has sent a damaged batch");
    batches.push_back(batch);
  }
  if (batches.empty()) return {};
  auto done = log_->append_as_follower(batches);
  if (!done) return error_of(kind_of(done.error()), done.error());
  return {};
}

MetadataResult<void> MetadataLog::truncate(std::int64_t offset) {
  const auto done = log_->truncate_to(offset);
  // A shortage after the cut leaves only the directory's sync or the inventory undone, which flush() does.
  if (done || (done.error().code == storage::StorageErrorCode::kNoSpace && log_->log_end_offset() == offset))
    return {};
  return failed("truncation of the metadata log", done.error());
}

MetadataResult<void> MetadataLog::restart(const SnapshotId& id, ByteView content) {
  auto done = write_snapshot(id, content);
  if (done) restart_ = id;
  return done;
}

MetadataResult<void> MetadataLog::for_each_batch(std::int64_t offset, std::int64_t end,
                                                 const See& see) const {
  while (offset < end) {
    auto read = log_->read(offset, kReadBytes, true, storage::ReadBound::kLogEnd);
    if (!read) return failed("metadata log", read.error());
    const Buffer bytes = read->records.to_buffer();
    records::BatchSplitter splitter(bytes);
    records::BatchView batch;
    std::int64_t next = offset;
    while (splitter.next(batch) == records::SplitOutcome::kBatch) {
      next = batch.next_offset();
      if (batch.last_offset() < offset) continue;
      if (next > end) return {};
      if (auto seen = see(batch); !seen) return seen;
    }
    if (next <= offset)
      return error_of(ErrorKind::kDamaged, "the metadata log cannot be read at offset ", offset);
    offset = next;
  }
  return {};
}

MetadataResult<Buffer> MetadataLog::read(std::int64_t offset, std::int64_t bytes_max) const {
  const auto read = log_->read(offset, bytes_max, true, storage::ReadBound::kLogEnd);
  if (!read) return failed("metadata log", read.error());
  return read->records.to_buffer();
}

LogEnd MetadataLog::end_of_epoch(std::int32_t epoch) const {
  const storage::EpochEndOffset end = log_->end_of_epoch(epoch);
  return {end.end_offset, end.epoch};
}

std::optional<SnapshotId> MetadataLog::newest_snapshot() const {
  if (snapshots_.empty()) return std::nullopt;
  return snapshots_.back();
}

// A cleaning that has failed leaves snapshots that the log no longer continues.
std::optional<SnapshotId> MetadataLog::oldest_snapshot() const {
  const auto oldest = std::ranges::lower_bound(snapshots_, start_offset(), {}, &SnapshotId::end_offset);
  if (oldest == snapshots_.end()) return std::nullopt;
  return *oldest;
}

std::string MetadataLog::path_of(const SnapshotId& id) const {
  return storage::join_path(directory_, snapshot_name(id));
}

MetadataResult<Buffer> MetadataLog::snapshot_bytes(const SnapshotId& id) const {
  auto bytes = storage::read_file(environment_.files, path_of(id));
  if (!bytes) return failed("snapshot", bytes.error());
  return std::move(*bytes);
}

MetadataResult<SnapshotContent> MetadataLog::load_snapshot(const SnapshotId& id) const {
  if (auto known = std::exchange(read_at_start_, std::nullopt); known && known->first == id)
    return std::move(known->second);
  const auto bytes = snapshot_bytes(id);
  if (!bytes) return unexpected(bytes.error());
  auto content = read_snapshot(*bytes);
  if (!content) return error_in(path_of(id), content.error());
  return content;
}

MetadataResult<void> MetadataLog::write_snapshot(const SnapshotId& id, ByteView content) {
  // Written under a temporary name first, so that a file with the final name is always complete.
  if (auto done = storage::write_final_file(environment_.files, path_of(id), content); !done)
    return failed("snapshot", storage::to_storage_error(done.error()));
  if (snapshots_.empty() || snapshots_.back() < id) snapshots_.push_back(id);
  metadata_log_logger.info("Wrote the metadata snapshot ", snapshot_name(id), " (", content.size(),
                           " bytes)");
  return {};
}

MetadataResult<void> MetadataLog::remove_snapshot(const SnapshotId& id) {
  const auto done = environment_.files.remove_file(path_of(id));
  if (!done && !done.error().is_not_found()) return failed("snapshot", done.error());
  std::erase(snapshots_, id);
  return {};
}

std::int64_t MetadataLog::size_bytes() const {
  std::int64_t bytes = log_->size_bytes();
  for (const SnapshotId& id : snapshots_) {
    if (const auto info = environment_.files.info(path_of(id))) bytes += info->size;
  }
  return bytes;
}

MetadataResult<bool> MetadataLog::is_expired(const SnapshotId& oldest, std::int64_t now_ms) const {
  if (config_.retention_bytes >= 0 && size_bytes() > config_.retention_bytes) return true;
  if (config_.retention_ms < 0) return false;
  const auto bytes = snapshot_bytes(oldest);
  if (!bytes) return unexpected(bytes.error());
  const auto content = read_snapshot(*bytes);
  if (content) return now_ms - content->last_contained_ms > config_.retention_ms;
  // A damaged snapshot must not keep all later ones. The records before it go only if the newest has them.
  if (const auto newest = load_snapshot(snapshots_.back()); !newest) return unexpected(newest.error());
  metadata_log_logger.warn("Deleting the damaged snapshot ", path_of(oldest), ": ", content.error());
  return true;
}

MetadataResult<void> MetadataLog::clean(std::int64_t now_ms) {
  while (snapshots_.size() > 1) {
    const SnapshotId oldest = snapshots_.front();
    const auto expired = is_expired(oldest, now_ms);
    if (!expired) return unexpected(expired.error());
    if (!*expired) break;
    // The log start moves first: a crash in between leaves an unneeded snapshot, but no gap.
    const std::int64_t start = snapshots_[1].end_offset;
    if (auto moved = log_->delete_records_before(start); !moved) return failed("metadata log", moved.error());
    if (auto removed = storage::enforce_retention(*log_); !removed)
      return failed("metadata log", removed.error());
    if (auto gone = remove_snapshot(oldest); !gone) return gone;
  }
  return {};
}

MetadataResult<void> MetadataLog::close() {
  if (auto done = log_->close(); !done) return failed("metadata log", done.error());
  return {};
}

}  // namespace barnabas::controller
