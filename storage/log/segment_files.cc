#include "storage/log/segment_files.h"

#include <algorithm>
#include <utility>

#include "common/strings/text.h"

namespace barnabas::storage {
namespace {

// ".1.deleted" and so on. They are constants, because a segment keeps a view of its suffix.
const std::vector<std::string>& numbered_suffixes() {
  static const auto kAll = [] {
    std::vector<std::string> all;
    for (int number = 1; number < 10'000; ++number) all.push_back(concat(".", number, ".deleted"));
    return all;
  }();
  return kAll;
}

}  // namespace

std::string offset_name(std::int64_t offset) {
  const std::string digits = std::to_string(offset);
  return std::string(20 - digits.size(), '0') + digits;
}

std::optional<std::int64_t> offset_of_name(std::string_view name) {
  if (name.size() < 20 || (name.size() > 20 && name[20] != '.')) return std::nullopt;
  for (const char digit : name.substr(0, 20))
    if (digit < '0' || digit > '9') return std::nullopt;
  return parse_number<std::int64_t>(name.substr(0, 20));
}

std::optional<std::int64_t> offset_of_file(std::string_view name, std::string_view extension) {
  const auto offset = offset_of_name(name);
  return offset && name.substr(20) == extension ? offset : std::nullopt;
}

std::string file_name(std::int64_t offset, std::string_view extension) {
  return concat(offset_name(offset), extension);
}

std::string snapshot_path(const std::string& directory, std::int64_t offset) {
  return concat(directory, '/', offset_name(offset), ".snapshot");
}

std::string SegmentFiles::path_with(std::string_view extension, std::string_view suffix) const {
  return concat(*directory_, '/', offset_name(base_offset_), extension, suffix);
}

std::string SegmentFiles::path(std::string_view extension) const {
  const MutexLock lock(mutex());
  return path_with(extension, suffix_);
}

void SegmentFiles::set_directory(std::shared_ptr<const std::string> directory) {
  const MutexLock lock(mutex());
  directory_ = std::move(directory);
}

IoResult<std::shared_ptr<File>> SegmentFiles::open(Kind kind, OpenMode mode) {
  if (auto file = open_[kind].get()) return file;
  return open_[kind].open(path_locked(kind), mode);
}

IoResult<std::shared_ptr<File>> SegmentFiles::log() {
  if (auto file = log_if_open()) return file;
  // Opened with the mutex locked: a compaction may give this file name to another segment, whose file must
  // not be opened here.
  const MutexLock lock(mutex());
  return open(kLog);
}

IoResult<void> SegmentFiles::replace_log(const std::string& path, FunctionRef<void()> on_emptied) {
  const MutexLock lock(mutex());
  if (system_.is_shared(*directory_)) open_[kLog].close();
  if (!path.empty())
    if (auto done = system_.rename(path_locked(kLog), path); !done) return done;
  on_emptied();
  open_[kLog].close();
  const auto made = open(kLog, OpenMode::kTruncate);
  return made ? IoResult<void>() : std::unexpected(made.error());
}

void SegmentFiles::close() {
  open_[kLog].close();  // without the mutex, because freeing a removed file takes long
  const MutexLock lock(mutex());
  std::ranges::for_each(open_, &CachedFile::close);
}

IoResult<std::int64_t> SegmentFiles::modified_ms() const {
  const auto info = system_.info(path(".log"));
  if (!info) return std::unexpected(info.error());
  return info->modified_ms;
}

IoResult<void> SegmentFiles::sync_log() {
  const auto file = log();
  return file ? (*file)->sync_data() : std::unexpected(file.error());
}

IoResult<void> SegmentFiles::sync_index(Kind kind) {
  const bool is_optional = kind == kTransactions;  // the file exists only once it has an entry
  const auto file =
      open_[kind].open(path(kExtensions[kind]), is_optional ? OpenMode::kReadWrite : OpenMode::kCreate);
  const auto done = file ? (*file)->sync() : std::unexpected(file.error());
  return !done && is_optional && done.error().is_not_found() ? IoResult<void>() : done;
}

IoResult<void> SegmentFiles::sync_indexes() {
  for (const Kind kind : {kOffsets, kTimes, kTransactions})
    if (auto done = sync_index(kind); !done) return done;
  return {};
}

IoResult<std::vector<std::string>> SegmentFiles::rename(std::string_view suffix) {
  if (system_.is_shared(*directory_)) std::ranges::for_each(open_, &CachedFile::close);
  std::vector<std::string> renamed;
  for (const auto extension : kExtensions) {
    auto done = system_.rename(path_with(extension, suffix_), path_with(extension, suffix));
    if (!done && !done.error().is_not_found()) return std::unexpected(done.error());
    if (done) renamed.push_back(path_with(extension, suffix));
  }
  suffix_ = suffix;
  return renamed;
}

IoResult<std::vector<std::string>> SegmentFiles::change_suffix(std::string_view suffix) {
  const MutexLock lock(mutex());
  return rename(suffix);
}

IoResult<std::vector<std::string>> SegmentFiles::mark_deleted() {
  const MutexLock lock(mutex());
  // A slow reader may still have the file that an earlier compaction has replaced.
  std::string_view suffix = ".deleted";
  if (system_.is_shared(*directory_)) {
    for (const std::string& next : numbered_suffixes()) {
      if (!exists(system_, path_with(".log", suffix))) break;
      suffix = next;
    }
  }
  auto renamed = rename(suffix);
  if (!renamed && renamed.error().is_no_space()) {  // A new name can need space.
    for (const std::string_view present : {std::exchange(suffix_, suffix), suffix})
      if (auto done = remove_with(present); !done) return std::unexpected(done.error());
    renamed.emplace();
  }
  if (renamed) deleted_.store(true, std::memory_order_release);
  return renamed;
}

IoResult<void> SegmentFiles::remove() {
  const MutexLock lock(mutex());
  return remove_with(suffix_);
}

IoResult<void> SegmentFiles::remove_with(std::string_view suffix) {
  if (system_.is_shared(*directory_)) std::ranges::for_each(open_, &CachedFile::close);
  for (const auto extension : kExtensions) {
    auto done = system_.remove_file(path_with(extension, suffix));
    if (!done && !done.error().is_not_found()) return done;
  }
  deleted_.store(true, std::memory_order_release);
  return {};
}

}  // namespace barnabas::storage
