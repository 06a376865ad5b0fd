#include "storage/log/recent_batches.h"

#include <algorithm>
#include <cstring>

namespace barnabas::storage {

RecentBatches::RecentBatches(std::size_t bytes) : ring_bytes_(static_cast<std::int64_t>(bytes / kRings)) {
  for (Ring& ring : rings_) ring.bytes = std::make_unique_for_overwrite<std::uint8_t[]>(bytes / kRings);
}

RecentBatches::Link RecentBatches::add(Link previous, const Place& place, ByteView head, ByteView rest) {
  const Entry entry{place, previous.at, head.size() + rest.size()};
  const auto needed = static_cast<std::int64_t>(sizeof entry + entry.size);
  if (entry.size > kMaxBatchBytes || needed > ring_bytes_) return {};
  const std::size_t index = previous.at >= 0 ? previous.ring : next_ring_++ % kRings;
  Ring& ring = rings_[index];
  const MutexLock lock(ring.mutex);
  // A batch is not split at the end of the ring.
  if (const std::int64_t left = ring_bytes_ - ring.taken % ring_bytes_; left < needed) ring.taken += left;
  const Link link{ring.taken, index};
  std::uint8_t* into = ring.bytes.get() + link.at % ring_bytes_;
  std::memcpy(into, &entry, sizeof entry);
  // Not std::ranges::copy: with g++ 12, it copies byte by byte.
  std::copy_n(rest.data(), rest.size(), std::copy_n(head.data(), head.size(), into + sizeof entry));
  ring.taken += needed;
  return link;
}

std::optional<RecentBatches::Found> RecentBatches::read(Link newest, std::int64_t offset, std::int64_t bound,
                                                        std::int64_t max_bytes) const {
  if (newest.at < 0) return std::nullopt;
  const Ring& ring = rings_[newest.ring];
  const MutexLock lock(ring.mutex);
  std::array<const std::uint8_t*, kMaxBatchesBack> starts;  // the newest first
  const auto entry_of = [&](std::size_t index) {
    Entry entry;
    std::memcpy(&entry, starts[index], sizeof entry);
    return entry;
  };
  std::size_t count = 0;
  for (std::int64_t at = newest.at;;) {
    if (at < 0 || ring.taken - at > ring_bytes_ || count == starts.size()) return std::nullopt;
    starts[count] = ring.bytes.get() + at % ring_bytes_;
    const Entry entry = entry_of(count);
    if (entry.place.next_offset > offset) ++count;
    if (entry.place.base_offset <= offset) break;
    at = entry.previous;
  }
  Found found;
  found.next_offset = bound;
  std::size_t size = 0;
  std::size_t left = count;  // the batches from here to `count` are returned
  for (; left > 0; --left) {
    const Entry entry = entry_of(left - 1);
    if (entry.place.next_offset > bound) break;
    if (static_cast<std::int64_t>(size + entry.size) > max_bytes) {
      found.next_offset = entry.place.base_offset;
      break;
    }
    size += entry.size;
    found.next_position = entry.place.position + static_cast<std::int64_t>(entry.size);
  }
  if (size == 0 || size > kMaxReadBytes) return std::nullopt;
  auto copy = std::make_shared_for_overwrite<std::uint8_t[]>(size);
  found.bytes.view = {copy.get(), size};
  for (std::uint8_t* into = copy.get(); count-- > left;)
    into = std::copy_n(starts[count] + sizeof(Entry), entry_of(count).size, into);
  found.bytes.owner = std::move(copy);
  return found;
}

}  // namespace barnabas::storage
