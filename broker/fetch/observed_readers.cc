#include "broker/fetch/observed_readers.h"

#include <algorithm>

namespace barnabas::broker {

std::optional<ObservedReaders::Observed> ObservedReaders::observe(Partition& partition,
                                                                  std::int64_t duration_ms) {
  auto observed = prolong(partition, duration_ms);
  partition.watchers().wake();  // sessions then read it in each request
  return observed;
}

std::optional<ObservedReaders::Observed> ObservedReaders::prolong(Partition& partition,
                                                                  std::int64_t duration_ms) {
  const std::int64_t now_ms = clock_.monotonic_ms();
  const MutexLock lock(mutex_);
  if (observed_.size() == kMaxPartitions && !observed_.contains(partition.name())) {
    std::erase_if(observed_, [now_ms](const auto& entry) { return entry.second.until_ms < now_ms; });
    if (observed_.size() == kMaxPartitions) return std::nullopt;
  }
  Observed& observed = observed_[partition.name()];
  // A topic that was created again has a new Partition.
  if (observed.until_ms < now_ms || !partition.is_observed()) observed = {now_ms};
  observed.until_ms = std::max(observed.until_ms, now_ms + duration_ms);
  partition.set_observed(true);
  return observed;
}

void ObservedReaders::note(Partition& partition, const dispatch::ClientConnection& client,
                           std::int64_t fetch_offset, std::int64_t next_offset) {
  if (client.observer == nullptr) return;
  const std::int64_t now_ms = clock_.monotonic_ms();
  const MutexLock lock(mutex_);
  const auto found = observed_.find(partition.name());
  if (found == observed_.end() || found->second.until_ms < now_ms) {
    if (found != observed_.end()) observed_.erase(found);
    return partition.set_observed(false);
  }
  std::vector<Reader>& readers = found->second.readers;
  auto reader = std::ranges::find_if(readers, [&](const Reader& one) {
    return one.port == client.peer_port && one.host == client.peer_address;
  });
  if (reader == readers.end()) {
    if (readers.size() == kMaxReaders) {
      const auto oldest = std::ranges::min_element(readers, {}, &Reader::fetched_ms);
      found->second.since_ms = std::max(found->second.since_ms, oldest->fetched_ms);
      readers.erase(oldest);
    }
    reader = readers.insert(readers.end(), {client.last_client_id(), client.peer_address, client.peer_port});
  }
  reader->fetched_ms = now_ms;
  if (next_offset <= fetch_offset) return;
  if (fetch_offset < reader->position) {
    reader->repeats = fetch_offset == reader->repeated_offset ? reader->repeats + 1 : 1;
    reader->repeated_offset = fetch_offset;
    reader->repeated_ms = now_ms;
  } else {
    reader->advanced_ms = now_ms;
  }
  reader->position = next_offset;
}

}  // namespace barnabas::broker
