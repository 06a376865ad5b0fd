// How a process divides the memory of its container. docs/memory.md explains it to users.
#pragma once

#include <cstddef>
#include <cstdint>

namespace barnabas {

// The shares are ceilings, so that one kind of load can use what the others leave. They add up to more than
// the whole. So the process also measures its memory, and work that can wait gives way while that is short.
struct MemoryShare {
  std::int64_t usual_bytes;        // without a container
  int divisor;                     // The share is at most this part of the container.
  int divisor_if_short = divisor;  // While memory is short, it does not grow beyond this part.

  // For a share whose usual size is a setting.
  constexpr MemoryShare up_to(std::int64_t bytes) const { return {bytes, divisor, divisor_if_short}; }

  std::int64_t bytes() const;
  std::size_t size() const { return static_cast<std::size_t>(bytes()); }
  std::int64_t bytes_if_short() const;
  // Whether a part that has so much must not take more now.
  bool is_spent(std::int64_t held_bytes) const;
};

// Whether the process and its code have more than half of the container, or would with `more_bytes`. It makes
// a system call, and sometimes takes milliseconds to return free memory. Any thread.
bool is_memory_short(std::int64_t more_bytes = 0);

namespace shares {

inline constexpr std::int64_t kMiB = 1 << 20, kUnlimited = INT64_MAX;

// The broker. A setting replaces each of the first two shares.
inline constexpr MemoryShare kRequests{kUnlimited, 4, 16};  // with large responses
inline constexpr MemoryShare kCompaction{kUnlimited, 8, 32};
inline constexpr MemoryShare kOneRequest{kUnlimited, 2};
inline constexpr MemoryShare kOutgrownBuffers{kUnlimited, 32};  // that the allocator may keep
inline constexpr MemoryShare kFetchSessions{kUnlimited, 16};    // for each of the three kinds

// Tiered storage.
inline constexpr MemoryShare kRemoteIndexes{16 * kMiB, 32};
inline constexpr MemoryShare kRemoteReadAhead{96 * kMiB, 8};
inline constexpr MemoryShare kRemoteCache{32 * kMiB, 16};
inline constexpr MemoryShare kGrownRemoteCache{128 * kMiB, 4};    // if readers wait
inline constexpr MemoryShare kRemoteResponses{256 * kMiB, 2, 8};  // with the cache
inline constexpr MemoryShare kUploads{kUnlimited, 16};            // Each takes 2 MiB.

// HTTP. The first share is that of each server.
inline constexpr MemoryShare kHttpBodies{128 * kMiB, 16};
inline constexpr MemoryShare kWaitingRoutes{256 * kMiB, 2};  // Each thread counts as 1 MiB.
inline constexpr MemoryShare kOneRestConsumer{8 * kMiB, 64};

// Tasks of routes and of the registry; see LargeWork.
inline constexpr MemoryShare kOneSmallTask{16 * kMiB, 256};
inline constexpr MemoryShare kSmallTasks{256 * kMiB, 16, 64};
inline constexpr MemoryShare kOneLargeTask{512 * kMiB, 4};
inline constexpr MemoryShare kLargeTasks{4096 * kMiB, 4};
inline constexpr MemoryShare kOneJsonDocument{1024 * kMiB, 5};
inline constexpr MemoryShare kWrittenRecords{1024 * kMiB, 4};  // of one request
inline constexpr MemoryShare kOneConvertedRecord{64 * kMiB, 32};
inline constexpr MemoryShare kOneSchemaList{kUnlimited, 12};

// The schema registry and its client.
inline constexpr MemoryShare kRegistryState{kUnlimited, 8};
inline constexpr MemoryShare kRegistryRequests{128 * kMiB, 16};
inline constexpr MemoryShare kSchemaCache{128 * kMiB, 16};  // texts and parsed schemas, beside the newest

}  // namespace shares
}  // namespace barnabas
