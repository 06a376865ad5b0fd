// The small batches that were appended last, to any log, in a fixed amount of memory. A consumer that keeps
// up is served from here, which saves three system calls for each partition of a response.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "common/bytes.h"
#include "common/mutex.h"

namespace barnabas::storage {

// Rings in which a new batch overwrites the oldest ones. Each batch points to the one before it in its log,
// so a log only keeps the link to its newest. Thread-safe; callers may hold any lock of a Log.
class RecentBatches {
 public:
  // Above these sizes sendfile is cheaper than the copies.
  static constexpr std::size_t kMaxBatchBytes = 8 * 1024;
  static constexpr std::size_t kMaxReadBytes = 64 * 1024;
  // How many batches a reader may be behind the end of its log.
  static constexpr std::size_t kMaxBatchesBack = 32;
  // Each log uses one of them. With so many, threads rarely wait for each other.
  static constexpr std::size_t kRings = 16;

  // Names a batch. It may be used after the batch has been overwritten.
  struct Link {
    std::int64_t at = -1;  // the bytes that its ring had taken before it; -1: no batch
    std::size_t ring = 0;
  };
  struct Place {
    std::int64_t base_offset = 0;
    std::int64_t next_offset = 0;
    std::int64_t position = 0;  // in its segment
  };
  struct Found {
    SharedBytes bytes;
    std::int64_t next_offset = 0;
    std::int64_t next_position = 0;
  };

  // The memory is touched only as it is filled.
  explicit RecentBatches(std::size_t bytes);

  // Keeps the batch that consists of `head` and `rest`, and that follows `previous` in its segment. Returns
  // its link; a link to no batch if it is too large.
  Link add(Link previous, const Place& place, ByteView head, ByteView rest);
  // Returns the whole batches from the one that contains `offset` on that end at or below the offset `bound`,
  // up to `max_bytes`. nullopt if there is none, if one of them is not here, or if they exceed kMaxReadBytes.
  std::optional<Found> read(Link newest, std::int64_t offset, std::int64_t bound,
                            std::int64_t max_bytes) const;

 private:
  struct Entry {
    Place place;
    std::int64_t previous = -1;  // Link::at
    std::size_t size = 0;        // of the batch, which follows the entry
  };
  struct alignas(64) Ring {
    mutable Mutex mutex;
    std::unique_ptr<std::uint8_t[]> bytes;
    std::int64_t taken GUARDED_BY(mutex) = 0;
  };

  const std::int64_t ring_bytes_;
  std::array<Ring, kRings> rings_;
  std::atomic<std::size_t> next_ring_{0};
};

}  // namespace barnabas::storage
