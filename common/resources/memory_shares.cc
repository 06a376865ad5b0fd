#include "common/resources/memory_shares.h"

#include <algorithm>
#include <atomic>
#include <chrono>

#include "common/resources/allocator.h"
#include "common/resources/machine_limits.h"

namespace barnabas {
namespace {

// Returns the bytes that the process can take before its memory is short. During a shortage, the allocator
// keeps no free pages.
std::int64_t measure_room(std::int64_t limit) {
  // The kernel can drop the program's code, but would have to read it again at once.
  constexpr MemoryShare kCode{16 * shares::kMiB, 8};
  const std::int64_t room = limit / 2 - kCode.bytes() - anonymous_memory_bytes();
  set_keeps_free_pages(room >= 0);
  return room;
}

}  // namespace

std::int64_t MemoryShare::bytes() const {
  const auto limit = memory_limit();
  return limit ? std::min(usual_bytes, *limit / divisor) : usual_bytes;
}

std::int64_t MemoryShare::bytes_if_short() const {
  return MemoryShare{usual_bytes, divisor_if_short}.bytes();
}

bool MemoryShare::is_spent(std::int64_t held_bytes) const {
  return held_bytes > bytes() || (held_bytes > bytes_if_short() && is_memory_short());
}

bool is_memory_short(std::int64_t more_bytes) {
  constexpr std::chrono::milliseconds kBetweenReleases(250);
  static std::atomic<std::chrono::steady_clock::time_point> next_release;
  const auto limit = memory_limit();
  const auto is_short = [&] { return limit && more_bytes > measure_room(*limit); };
  if (!is_short()) return false;
  const auto now = std::chrono::steady_clock::now();
  if (now < next_release.load()) return true;
  next_release = now + kBetweenReleases;
  release_free_memory();
  return is_short();
}

}  // namespace barnabas
