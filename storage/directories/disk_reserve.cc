#include "storage/directories/disk_reserve.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "storage/directories/spare_files.h"

namespace barnabas::storage {
namespace {

const Logger reserve_logger("storage.DiskReserve");

constexpr std::int64_t kReserveBlockBytes = 4096;
// For an election, the registration of the broker, and a few changes of the metadata.
constexpr std::int64_t kStartBytes = 32 << 10;
constexpr std::int64_t kMaxSpareBytes = 256 << 10;

}  // namespace

DiskReserve::DiskReserve(FileSystem& files, std::string directory)
    : files_(files), directory_(std::move(directory)), path_(join_path(directory_, kName)) {}

std::int64_t DiskReserve::size() const {
  return files_.info(path_).value_or(FileInfo()).size;
}

std::int64_t DiskReserve::kept_from(ReservePriority priority) const {
  switch (priority) {
    case ReservePriority::kRecords:
      return INT64_MAX;
    case ReservePriority::kCoordinator:
      return wanted_bytes_ / 2;
    case ReservePriority::kUpkeep:
      return kStartBytes;
    case ReservePriority::kMetadata:
      break;
  }
  return 0;
}

// A reserve that does not fit would refuse records although the disk has room for them.
std::int64_t DiskReserve::affordable(std::int64_t wanted_bytes) const {
  const std::int64_t present = size();
  if (wanted_bytes <= std::max(present, kMinBytes)) return wanted_bytes;
  const auto space = files_.disk_space(directory_);
  if (!space) return wanted_bytes;
  return std::clamp(std::max(present, (present + space->usable_bytes) / 2), kMinBytes, wanted_bytes);
}

void DiskReserve::prepare_start(std::int64_t wanted_bytes) {
  const MutexLock lock(mutex_);
  // The logs are not known yet, and producers must not get what the last run has reserved for them.
  wanted_bytes_ = std::max(affordable(wanted_bytes), size());
  const auto space = files_.disk_space(directory_);
  if (!space || space->usable_bytes >= 2 * kStartBytes) return;
  // A copy of the directory may have a sparse file, whose size proves nothing.
  auto file = files_.open(path_, OpenMode::kCreate);
  if (file && (*file)->allocate(2 * kStartBytes)) return;
  reserve_logger.warn("Log directory ", directory_, " is full and has no reserve; deleting leftover files ",
                      "and parts of indexes to start");
  state_ = State::kShort;
  remove_spare_files(files_, directory_, kMaxSpareBytes);
  if (!file) file = files_.open(path_, OpenMode::kCreate);
  if (!file) return;
  // Otherwise the optional files of a recovery would take this space from the metadata log.
  std::int64_t bytes = 0;
  while (bytes < kMaxSpareBytes && (*file)->allocate(bytes + kReserveBlockBytes)) bytes += kReserveBlockBytes;
  (void)(*file)->truncate(bytes);  // a larger size only makes the first draws free nothing
}

bool DiskReserve::admits(ReservePriority priority) {
  if (state_ == State::kWhole || priority >= ReservePriority::kUpkeep) return true;
  const MutexLock lock(mutex_);
  if (state_ != State::kWhole) refill_locked();
  // Even a write that finds free blocks is refused, because a more urgent one has drawn them.
  return state_ == State::kWhole || size() > kept_from(priority);
}

bool DiskReserve::draw(ReservePriority priority, std::int64_t bytes) {
  const MutexLock lock(mutex_);
  state_ = State::kShort;
  const std::int64_t before = size();
  const std::int64_t whole_blocks = (before - bytes) / kReserveBlockBytes * kReserveBlockBytes;
  const std::int64_t after = std::max(whole_blocks, kept_from(priority));
  if (after >= before) return false;
  const auto file = files_.open(path_, OpenMode::kReadWrite);
  return file && (*file)->truncate(after);
}

void DiskReserve::refill(std::int64_t wanted_bytes) {
  const MutexLock lock(mutex_);
  wanted_bytes_ = is_short() ? std::min(wanted_bytes_, wanted_bytes) : affordable(wanted_bytes);
  if (state_ != State::kWhole || size() != wanted_bytes_) refill_locked();
}

void DiskReserve::refill_locked() {
  const std::int64_t before = size();
  // With the margin, producers do not continue for only one batch.
  const std::int64_t tried = wanted_bytes_ + (is_short() ? std::min(wanted_bytes_, kMinBytes) : 0);
  // Only an attempt respects quotas, and the blocks that are kept for root, which count as not usable.
  if (const auto space = is_short() ? files_.disk_space(directory_) : DiskSpace();
      space && space->usable_bytes > 0 && space->usable_bytes < tried - before)
    return;
  const auto file = files_.open(path_, OpenMode::kCreate);
  const auto allocated = file ? (*file)->allocate(tried) : std::unexpected(file.error());
  // A file that stays too large is cut by the next call.
  if (file) (void)(*file)->truncate(allocated ? wanted_bytes_ : std::min(before, wanted_bytes_));
  // Other failures must not stop producers. The logs notice a failed disk themselves.
  state_ = !allocated && allocated.error().is_no_space() ? State::kShort : State::kWhole;
}

}  // namespace barnabas::storage
