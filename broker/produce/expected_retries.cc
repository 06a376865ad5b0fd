#include "broker/produce/expected_retries.h"

#include "records/sequences.h"

namespace barnabas::broker {

void ExpectedRetries::expect(const Stream& stream, std::int32_t sequence, const Clock& clock) {
  const std::int64_t now_ms = clock.monotonic_ms();
  const MutexLock lock(mutex_);
  sweep(now_ms);
  const auto found = retries_.find(stream);
  if (found == retries_.end() && retries_.size() >= (sequence == 0 ? kMax : kMax / 2)) return;
  if (found != retries_.end() && records::sequence_distance(found->second.sequence, sequence) > 0 &&
      now_ms < found->second.ends_ms)
    return;
  retries_[stream] = {sequence, now_ms + kLifetimeMs};
  empty_ = false;
}

bool ExpectedRetries::admits(const Stream& stream, std::int32_t sequence, const Clock& clock) {
  if (empty()) return true;
  const std::int64_t now_ms = clock.monotonic_ms();
  const MutexLock lock(mutex_);
  sweep(now_ms);
  if (const auto found = retries_.find(stream); found != retries_.end()) {
    if (found->second.sequence != sequence && now_ms < found->second.ends_ms)
      return records::sequence_distance(found->second.sequence, sequence) < 0;
    retries_.erase(found);
  }
  empty_ = retries_.empty();
  return true;
}

void ExpectedRetries::sweep(std::int64_t now_ms) {
  if (now_ms < next_sweep_ms_) return;
  next_sweep_ms_ = now_ms + kLifetimeMs;
  std::erase_if(retries_, [now_ms](const auto& entry) { return entry.second.ends_ms <= now_ms; });
}

}  // namespace barnabas::broker
