#include "broker/replication_quota.h"

#include <algorithm>

namespace barnabas::broker {

void ReplicationQuota::set_rate(std::int64_t bytes_per_second) {
  const MutexLock lock(mutex_);
  rate_ = bytes_per_second;
}

void ReplicationQuota::drop_old(std::int64_t now_ms) const {
  while (!samples_.empty() && now_ms - samples_.front().begin_ms >= limits_.count * limits_.length_ms)
    samples_.pop_front();
}

void ReplicationQuota::record(std::int64_t bytes) {
  const MutexLock lock(mutex_);
  const std::int64_t now_ms = clock_.monotonic_ms();
  drop_old(now_ms);
  if (samples_.empty() || now_ms - samples_.back().begin_ms >= limits_.length_ms)
    samples_.push_back({now_ms, 0});
  samples_.back().bytes += bytes;
}

bool ReplicationQuota::is_exceeded() const {
  const MutexLock lock(mutex_);
  if (rate_ == kUnlimited) return false;
  const std::int64_t now_ms = clock_.monotonic_ms();
  drop_old(now_ms);
  if (samples_.empty()) return false;
  double bytes = 0;
  for (const Sample& sample : samples_) bytes += static_cast<double>(sample.bytes);
  const std::int64_t passed_ms = std::max(now_ms - samples_.front().begin_ms, limits_.length_ms);
  if (bytes * 1000 / static_cast<double>(passed_ms) <= static_cast<double>(rate_)) return false;
  exceeded_ms_ = now_ms;
  return true;
}

std::int64_t ReplicationQuota::bytes_per_sample() const {
  const MutexLock lock(mutex_);
  return rate_ > kUnlimited / limits_.length_ms ? kUnlimited : rate_ * limits_.length_ms / 1000;
}

bool ReplicationQuota::has_held_back() const {
  const MutexLock lock(mutex_);
  return exceeded_ms_ && clock_.monotonic_ms() - *exceeded_ms_ < limits_.count * limits_.length_ms;
}

}  // namespace barnabas::broker
