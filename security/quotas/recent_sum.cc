#include "security/quotas/recent_sum.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace barnabas::security {
namespace {

// Throttle times are 32-bit numbers in the protocol.
constexpr double kMaxWaitMs = std::numeric_limits<std::int32_t>::max();

}  // namespace

// As in Kafka, a sample that the window overlaps counts as a whole.
void RecentSum::drop_old(std::int64_t now_ms, const SampleWindow& window) {
  std::erase_if(samples_,
                [&](const Sample& sample) { return now_ms - sample.last_ms >= window.length_ms(); });
}

void RecentSum::add(double amount, std::int64_t now_ms, const SampleWindow& window) {
  drop_old(now_ms, window);
  if (samples_.empty() || now_ms - samples_.back().begin_ms >= window.sample_ms)
    samples_.push_back({.begin_ms = now_ms});
  Sample& sample = samples_.back();
  sample.last_ms = now_ms;
  sample.amount += amount;
  ++sample.times;
}

std::int64_t RecentSum::measured_ms(std::int64_t now_ms, const SampleWindow& window) const {
  const std::int64_t passed_ms = samples_.empty() ? 0 : now_ms - samples_.front().begin_ms;
  const std::int64_t missing = std::max<std::int64_t>(0, window.samples - 1 - passed_ms / window.sample_ms);
  return std::max<std::int64_t>(1, passed_ms + missing * window.sample_ms);
}

double RecentSum::total() const {
  double sum = 0;
  for (const Sample& sample : samples_) sum += sample.amount;
  return sum;
}

double RecentSum::per_second(std::int64_t now_ms, const SampleWindow& window) {
  drop_old(now_ms, window);
  return total() * 1000 / static_cast<double>(measured_ms(now_ms, window));
}

std::int64_t RecentSum::charge(double limit, double amount, bool refuses, std::int64_t now_ms,
                               const SampleWindow& window) {
  add(amount, now_ms, window);
  const double rate = per_second(now_ms, window);
  if (rate <= limit) return 0;
  const double excess_ms = (rate - limit) / limit * static_cast<double>(measured_ms(now_ms, window));
  const std::int64_t wait_ms = std::llround(std::min(excess_ms, kMaxWaitMs));
  if (refuses && wait_ms > 0) add(-amount, now_ms, window);
  return wait_ms;
}

double RecentSum::mean(std::int64_t now_ms, const SampleWindow& window) {
  drop_old(now_ms, window);
  std::int64_t times = 0;
  for (const Sample& sample : samples_) times += sample.times;
  return times == 0 ? 0 : total() / static_cast<double>(times);
}

bool RecentSum::is_spent(std::int64_t now_ms, const SampleWindow& window) const {
  return samples_.empty() || now_ms - samples_.back().last_ms >= window.length_ms();
}

}  // namespace barnabas::security
