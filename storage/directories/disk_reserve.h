// Disk space that a log directory keeps for the writes that free space.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/mutex.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

// How much of the reserve a write may use. Each level leaves some for the levels below it in this list.
enum class ReservePriority : std::uint8_t {
  kRecords,      // nothing, and it is refused until the reserve is whole again
  kCoordinator,  // the first half
  kUpkeep,       // all but what a start needs
  kMetadata,     // everything
};

// The file barnabas.reserve of one directory. It shrinks in small steps, so that another process that fills
// the disk gets little of it. Its content means nothing, and anybody may delete it. Thread-safe.
class DiskReserve {
 public:
  static constexpr std::string_view kName = "barnabas.reserve";
  static constexpr std::int64_t kMinBytes = 1 << 20;

  // `files` must outlive it.
  DiskReserve(FileSystem& files, std::string directory);

  const std::string& directory() const { return directory_; }
  // From a write that has found no space until refill() succeeds.
  bool is_short() const { return state_ == State::kShort; }

  // Call this at the start, with the directory locked and no log open. If the disk is full and there is no
  // reserve, makes one from files that are not needed. Otherwise the first records or refill() make the file.
  void prepare_start(std::int64_t wanted_bytes);
  // Whether a write may be tried now. Costs one atomic load while the reserve is whole.
  bool admits(ReservePriority priority);
  // For a write that has found no space: frees up to `bytes`. False if nothing is left for this priority.
  bool draw(ReservePriority priority, std::int64_t bytes);
  // Gives the file this size, or half of the free space if that is less. After a shortage, that also needs
  // some free space beyond the file.
  void refill(std::int64_t wanted_bytes);

 private:
  enum class State : std::uint8_t { kUnknown, kWhole, kShort };

  std::int64_t size() const;
  std::int64_t affordable(std::int64_t wanted_bytes) const;
  std::int64_t kept_from(ReservePriority priority) const REQUIRES(mutex_);
  void refill_locked() REQUIRES(mutex_);

  FileSystem& files_;
  const std::string directory_;
  const std::string path_;
  std::atomic<State> state_{State::kUnknown};  // changed under mutex_
  Mutex mutex_;
  std::int64_t wanted_bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::storage
