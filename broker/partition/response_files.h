// Limits the segment files that unsent responses keep open. Otherwise clients that do not read their
// responses could take the descriptors that writes need.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "common/mutex.h"
#include "common/payload.h"

namespace barnabas::broker {

// Counts the files of all responses of a broker; a file in several responses counts once. Thread-safe. The
// responses share ownership, so create it with make_shared.
class ResponseFiles {
 public:
  explicit ResponseFiles(std::size_t limit) : limit_(limit) {}

  std::size_t open_count() const { return open_; }
  // Returns an index below `count`. Successive results are spread evenly.
  std::size_t next_start(std::size_t count);

 private:
  friend class ResponseRoom;
  struct Lease;

  // The descriptors are spread over several of these, so that threads rarely wait for each other.
  struct alignas(64) Leases {
    Mutex mutex;
    std::vector<std::uint32_t> counts GUARDED_BY(mutex);
  };
  static constexpr std::size_t kParts = 32;

  const std::size_t limit_;
  std::atomic<std::uint32_t> starts_{0};
  std::atomic<std::size_t> open_{0};
  std::array<Leases, kParts> leases_;
};

// The share of one response, while one thread assembles it. A response adds at most half of the limit, and
// the last quarter is for followers, because writes wait for them. Beyond that, a response has room for a few
// copied records, so every fetch makes progress.
class ResponseRoom {
 public:
  // Below the size from which a response takes request memory, which writes need too.
  static constexpr std::int64_t kCopyBytes = 128 * 1024;

  // If `files` is null, there is no limit. The pointer must outlive this object.
  ResponseRoom(const std::shared_ptr<ResponseFiles>& files, bool is_follower)
      : files_(files), is_follower_(is_follower) {}

  // Counts the files of `records` until they are released. Returns false and leaves `records` unchanged if
  // there is no room for a file.
  bool hold(Payload& records);
  // Whether hold() would now accept any file.
  bool can_hold() const;
  // Replaces `records` by a copy in memory, also beyond copy_bytes_left(). Returns false and leaves them
  // unchanged if the file cannot be read, or only by waiting for the disk under storage::CachedReadsOnly.
  bool copy(Payload& records);
  std::int64_t copy_bytes_left() const { return copy_bytes_left_; }

 private:
  bool count(int descriptor);
  bool may_add(std::size_t open) const;

  const std::shared_ptr<ResponseFiles>& files_;
  const bool is_follower_;
  std::size_t added_ = 0;
  std::int64_t copy_bytes_left_ = kCopyBytes;
};

}  // namespace barnabas::broker
