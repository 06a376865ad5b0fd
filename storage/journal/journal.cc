#include "storage/journal/journal.h"

#include <optional>
#include <string_view>

#include "common/logging.h"
#include "common/strings/text.h"
#include "records/batch.h"

namespace barnabas::storage {
namespace {

const Logger journal_logger("storage.Journal");

constexpr std::string_view kJournalPrefix = "barnabas.journal.";
constexpr std::int64_t kCheckpointBytes = 64 << 20;
// Beyond these limits, logs sync their own files. They bound the time of a replay, and the memory.
constexpr std::int64_t kMaxNewBytes = 2 * kCheckpointBytes;
constexpr std::size_t kMaxPendingBytes = 4 << 20;
// To free 64 MiB at once can occupy a disk for 100 ms, while all syncs wait.
constexpr std::int64_t kMaxFreedBytes = 1 << 20;
// Without a limit, the journals of a few busy directories would keep all threads of the pool.
constexpr int kSyncsInARow = 4;

std::int64_t end_of(const JournalEntry& entry) {
  std::int64_t end = entry.from;
  records::BatchSplitter batches(entry.batches);
  for (records::BatchView batch; batches.next(batch) == records::SplitOutcome::kBatch;)
    end = batch.next_offset();
  return end;
}

}  // namespace

std::string Journal::path_of(std::uint64_t number) const {
  return join_path(directory_, concat(kJournalPrefix, number));
}

// A failed sync is never repeated, because the kernel may have dropped the data.
std::unexpected<StorageError> Journal::failure(const IoError& error, bool is_of_sync) {
  if (error.is_too_many_files()) return std::unexpected(to_storage_error(error));
  if (error.is_no_space() && !is_of_sync) {
    if (listeners_.on_full) listeners_.on_full(directory_);
    return std::unexpected(to_storage_error(error));
  }
  has_failed_ = true;
  if (listeners_.on_io_error) listeners_.on_io_error(directory_, error);
  return fail(StorageErrorCode::kIo, error.to_string());
}

// --- the last run ---

StorageResult<void> Journal::open(bool is_outdated) {
  const MutexLock io(io_);
  const auto entries = files_.list(directory_);
  if (!entries) return failure(entries.error());
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.name.starts_with(kJournalPrefix)) continue;
    if (const auto number = parse_number<std::uint64_t>(entry.name.substr(kJournalPrefix.size())))
      numbers_.insert(*number);
  }
  if (numbers_.empty()) return {};
  number_ = *numbers_.rbegin() + 1;
  if (is_outdated) {
    journal_logger.warn("Deleting the journal in ", directory_, ", because another program has run since");
    return delete_old_files();
  }
  for (const std::uint64_t number : numbers_)
    if (auto done = read_file_of_last_run(number); !done) return failure(done.error());
  return {};
}

IoResult<void> Journal::read_file_of_last_run(std::uint64_t number) {
  const auto file = files_.open(path_of(number), OpenMode::kReadWrite);
  const auto size = file ? (*file)->size() : std::unexpected(file.error());
  if (!size) return std::unexpected(size.error());
  // After kill -9, the last entries may be in memory only. This run relies on those that cancel others.
  if (auto done = (*file)->sync_data(); !done) return done;
  Buffer bytes;
  std::optional<std::int64_t> damaged_at;
  for (std::int64_t position = 0; position < *size; position += std::ssize(bytes)) {
    const auto entry = read_entry(**file, position, bytes);
    if (!entry) return std::unexpected(entry.error());
    if (!*entry) {
      damaged_at = damaged_at.value_or(position);
      if (bytes.empty()) break;
      continue;
    }
    if (const auto at = std::exchange(damaged_at, std::nullopt))
      journal_logger.error(path_of(number), " is damaged from byte ", *at, " to ", position,
                           ", so acknowledged records may be lost");
    const TopicPartition partition{std::string((*entry)->topic), (*entry)->partition};
    const MutexLock lock(mutex_);
    if ((*entry)->batches.empty()) {
      of_last_run_.erase(partition);
      old_names_.erase(partition);
    } else {
      std::vector<Place>& places = of_last_run_[partition];
      // The log was truncated, so the entry that cancels the earlier ones must be damaged.
      if (!places.empty() && (*entry)->from < places.back().end) places.clear();
      places.push_back({number, position, end_of(**entry), (*entry)->from, (*entry)->topic_id});
      old_names_.insert(partition);
    }
  }
  if (damaged_at)
    journal_logger.warn("Ignoring the last ", *size - *damaged_at, " bytes of ", path_of(number),
                        ", which are incomplete or damaged");
  return {};
}

StorageResult<void> Journal::replay(const TopicPartition& partition,
                                    FunctionRef<StorageResult<void>(const JournalEntry&)> take) {
  std::vector<Place> places;
  {
    const MutexLock lock(mutex_);
    if (const auto found = of_last_run_.find(partition); found != of_last_run_.end()) places = found->second;
  }
  IoResult<std::shared_ptr<File>> file;
  Buffer bytes;
  for (std::size_t at = 0; at < places.size(); ++at) {
    const Place& place = places[at];
    if (at == 0 || places[at - 1].file != place.file)
      file = files_.open(path_of(place.file), OpenMode::kRead);
    const auto entry = file ? read_entry(**file, place.position, bytes) : std::unexpected(file.error());
    if (!entry) return std::unexpected(to_storage_error(entry.error()));
    if (!*entry) return fail(StorageErrorCode::kInvalidFile, concat(path_of(place.file), " has changed"));
    if (auto done = take(**entry); !done) return done;
  }
  return {};
}

std::unordered_map<TopicPartition, Uuid> Journal::new_logs_of_last_run() const {
  std::unordered_map<TopicPartition, Uuid> found;
  const MutexLock lock(mutex_);
  for (const auto& [partition, places] : of_last_run_)
    if (places.front().from == 0) found.emplace(partition, places.front().topic_id);
  return found;
}

// --- new entries ---

bool Journal::add(const JournalEntry& entry, FunctionRef<void(Buffer&)> append_batches) {
  const MutexLock lock(mutex_);
  if (is_blocked_ || new_bytes_ >= kMaxNewBytes || pending_.size() >= kMaxPendingBytes) return false;
  new_bytes_ -= std::ssize(pending_);
  append_entry(pending_, entry, append_batches);
  new_bytes_ += std::ssize(pending_);
  new_names_.insert({std::string(entry.topic), entry.partition});
  return true;
}

bool Journal::has(const TopicPartition& partition) const {
  const MutexLock lock(mutex_);
  return new_names_.contains(partition) || old_names_.contains(partition);
}

StorageResult<void> Journal::forget(const TopicPartition& partition) {
  if (!has(partition)) return {};
  {
    const MutexLock lock(mutex_);
    append_entry(pending_, {.topic = partition.topic, .partition = partition.partition}, [](Buffer&) {});
  }
  if (auto done = sync(); !done) return done;
  const MutexLock lock(mutex_);
  new_names_.erase(partition);
  old_names_.erase(partition);
  of_last_run_.erase(partition);
  return {};
}

void Journal::take_pending() {
  if (taken_.empty()) return taken_.swap(pending_);
  taken_.insert(taken_.end(), pending_.begin(), pending_.end());
  pending_.clear();
}

StorageResult<void> Journal::sync() {
  const MutexLock io(io_);
  {
    const MutexLock lock(mutex_);
    take_pending();
  }
  return write_taken();
}

StorageResult<void> Journal::write_taken() {
  if (has_failed_) return fail(StorageErrorCode::kDirectoryOffline, directory_);
  if (taken_.empty()) return {};
  const auto write = [this]() REQUIRES(io_) -> StorageResult<void> {
    if (!file_) {
      numbers_.insert(number_);
      auto file = files_.open(path_of(number_), OpenMode::kTruncate);
      if (!file) return failure(file.error());
      if (auto done = files_.sync_directory(directory_); !done) return failure(done.error(), true);
      file_ = std::move(*file);
      file_bytes_ = 0;
    }
    if (has_new_folder_.exchange(false))
      if (auto done = files_.sync_directory(directory_); !done) {
        has_new_folder_ = true;
        return failure(done.error(), true);
      }
    seal_entries(taken_);
    if (auto done = file_->write_at(file_bytes_, ByteView(taken_)); !done) return failure(done.error());
    if (auto done = file_->sync_data(); !done) return failure(done.error(), true);
    file_bytes_ += std::ssize(taken_);
    taken_.clear();
    return {};
  };
  auto done = write();
  // The logs have these records already, so they need no more space.
  // If one of them cannot sync, callers must still learn that space is lacking, so that they try again.
  if (!done && !has_failed_)
    if (auto cleared = clear_locked(); cleared || has_failed_) done = std::move(cleared);
  const MutexLock lock(mutex_);
  is_blocked_ = !done;
  return done;
}

void Journal::sync_later(Scheduler& pool, Done done) {
  const MutexLock lock(mutex_);
  waiting_.push_back(std::move(done));
  if (!std::exchange(is_running_, true))
    pool.run_blocking(work::kJournals, [this, &pool] { run_syncs(pool); });
}

void Journal::run_syncs(Scheduler& pool) {
  std::vector<Done> served;
  for (int round = 0; round < kSyncsInARow; ++round) {
    {
      const MutexLock lock(mutex_);
      is_running_ = !waiting_.empty();
      if (!is_running_) return;
      served.swap(waiting_);
    }
    const auto synced = sync();
    for (Done& done : served) done(synced);
    served.clear();
  }
  pool.run_blocking(work::kJournals, [this, &pool] { run_syncs(pool); });
}

// --- checkpoints ---

bool Journal::is_checkpoint_due() const {
  const MutexLock lock(mutex_);
  return new_bytes_ >= kCheckpointBytes;
}

StorageResult<void> Journal::checkpoint() {
  const MutexLock checkpoint(checkpoint_);
  Names names;
  std::vector<std::uint64_t> old_numbers;
  {
    const MutexLock io(io_);
    // The old files of a checkpoint that has failed come first, so that the journal stays small.
    if (numbers_.empty() || *numbers_.begin() == number_) {
      {
        const MutexLock lock(mutex_);
        take_pending();
        old_names_.merge(new_names_);
        new_names_.clear();
        new_bytes_ = 0;
      }
      if (auto done = write_taken(); !done) {
        // These entries may still reach a later file.
        const MutexLock lock(mutex_);
        new_names_.insert(old_names_.begin(), old_names_.end());
        return done;
      }
      file_.reset();
      ++number_;
    }
    old_numbers.assign(numbers_.begin(), numbers_.lower_bound(number_));
    const MutexLock lock(mutex_);
    names = old_names_;
  }
  if (auto done = flush_logs(names); !done) return done;
  for (const std::uint64_t number : old_numbers) {
    if (const MutexLock io(io_); has_failed_) break;
    const Deletion deletion = delete_file(number);
    const MutexLock io(io_);
    if (!deletion.done) return failure(deletion.done.error(), deletion.is_of_sync);
    numbers_.erase(number);
  }
  const MutexLock io(io_);
  return delete_old_files();
}

StorageResult<void> Journal::clear() {
  const MutexLock io(io_);
  return clear_locked();
}

StorageResult<void> Journal::clear_locked() {
  Names names;
  {
    const MutexLock lock(mutex_);
    take_pending();
    names = old_names_;
    names.insert(new_names_.begin(), new_names_.end());
  }
  if (auto done = flush_logs(names); !done) return done;
  file_.reset();
  ++number_;
  if (auto done = delete_old_files(); !done) return done;
  taken_.clear();
  return {};
}

StorageResult<void> Journal::flush_logs(const Names& names) const {
  for (const TopicPartition& name : names)
    if (auto done = flush_(name); !done) return done;
  return {};
}

Journal::Deletion Journal::delete_file(std::uint64_t number) const {
  const auto file = files_.is_shared(directory_)
                        ? nullptr
                        : files_.open(path_of(number), OpenMode::kReadWrite).value_or(nullptr);
  const auto removed = files_.remove_file(path_of(number));
  if (!removed && !removed.error().is_not_found()) return {removed};
  if (auto done = files_.sync_directory(directory_); !done) return {done, true};
  // The file has no name any more. Closing it frees whatever is left.
  std::int64_t size = file ? file->size().value_or(0) : 0;
  while (size > kMaxFreedBytes && file->truncate(size - kMaxFreedBytes)) size -= kMaxFreedBytes;
  return {};
}

// The oldest file goes first, because a later one may cancel its entries.
StorageResult<void> Journal::delete_old_files() {
  if (has_failed_) return fail(StorageErrorCode::kDirectoryOffline, directory_);
  while (!numbers_.empty() && *numbers_.begin() < number_) {
    if (const Deletion deletion = delete_file(*numbers_.begin()); !deletion.done)
      return failure(deletion.done.error(), deletion.is_of_sync);
    numbers_.erase(numbers_.begin());
  }
  const MutexLock lock(mutex_);
  old_names_.clear();
  of_last_run_.clear();
  return {};
}

}  // namespace barnabas::storage
