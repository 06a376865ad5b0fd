// A heap whose addresses are the same in each run, because some containers are ordered by address. It also
// overwrites freed memory, so that a later use shows. Only one thread runs at a time, so it has no lock.
#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <new>

#include "common/assert.h"
#include "node/simulation/system/scheduler.h"

namespace {

// Each power of two has a region of its own, so an address tells the size of its block.
constexpr std::uintptr_t kHeapStart = std::uintptr_t{1} << 44;
constexpr std::size_t kRegionBytes = std::size_t{1} << 33;
constexpr std::size_t kMaxOverwrittenBytes = 1024;
constexpr std::size_t kMaxDenseBytes = 4096;  // Larger blocks often stay untouched.

struct Region {
  char* start = nullptr;
  std::size_t used_bytes = 0;
  void* freed = nullptr;  // A free block begins with the address of the next one.
};
std::array<Region, 32> regions;

void* allocate(std::size_t bytes, std::size_t alignment) {
  bytes = std::bit_ceil(std::max(bytes, alignment));
  if (barnabas::node::simulation::Scheduler::instance() == nullptr)
    return std::aligned_alloc(alignment, bytes);
  const auto power = static_cast<std::size_t>(std::countr_zero(bytes));
  Region& region = regions.at(power);
  if (region.freed != nullptr) return std::exchange(region.freed, *static_cast<void**>(region.freed));
  if (region.start == nullptr) {
    region.start = std::bit_cast<char*>(kHeapStart + power * kRegionBytes);
    const void* const mapped = ::mmap(region.start, kRegionBytes, PROT_READ | PROT_WRITE,
                                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    ASSERT(mapped == region.start);
    if (bytes <= kMaxDenseBytes) ::madvise(region.start, kRegionBytes, MADV_HUGEPAGE);
  }
  ASSERT(region.used_bytes < kRegionBytes);
  return region.start + std::exchange(region.used_bytes, region.used_bytes + bytes);
}

void release(void* block) {
  const std::size_t power = (std::bit_cast<std::uintptr_t>(block) - kHeapStart) / kRegionBytes;
  if (power >= regions.size()) return std::free(block);
  std::memset(block, 0xdd, std::min(std::size_t{1} << power, kMaxOverwrittenBytes));
  *static_cast<void**>(block) = std::exchange(regions[power].freed, block);
}

}  // namespace

void* operator new(std::size_t bytes) {
  return allocate(bytes, alignof(std::max_align_t));
}
void* operator new(std::size_t bytes, std::align_val_t alignment) {
  return allocate(bytes, std::max(static_cast<std::size_t>(alignment), alignof(std::max_align_t)));
}
void operator delete(void* block) noexcept {
  release(block);
}
void operator delete(void* block, std::size_t) noexcept {
  release(block);
}
void operator delete(void* block, std::align_val_t) noexcept {
  release(block);
}
