#include "node/health/symptoms.h"

#include <algorithm>
#include <bit>

#include "controller/vitals.h"
#include "node/health/timed_file_system.h"

namespace barnabas::node {
namespace {

constexpr int kHungSamples = 5;
// By then, a broker without heartbeats is fenced.
constexpr int kGraveSamples = 10;
constexpr int kBusySamples = 60;
constexpr int kSlowSamples = 12;
// The nodes on a shared disk do not recover in the same second.
constexpr std::size_t kReportedSamples = 5;
constexpr int kMaxReportedSeconds = 3600;

}  // namespace

int Symptoms::disk_waits() const {
  return std::max(last_.probe_waits, last_.call_waits >= kHungFileCallSeconds ? last_.call_waits : 0);
}

void Symptoms::add(const Sample& sample) {
  last_ = sample;
  const bool is_slow = sample.probe_waits > 0 || sample.probe_ms >= controller::kSuspectDelayMs;
  slow_probes_ = static_cast<std::uint16_t>(2 * slow_probes_ + (is_slow ? 1 : 0));
  const int seconds = std::min(std::max(disk_waits(), sample.thread_waits), kMaxReportedSeconds);
  delays_ms_.push_front(seconds > 0 ? std::max(sample.probe_ms, 1000 * seconds) : sample.probe_ms);
  if (delays_ms_.size() > kReportedSamples) delays_ms_.pop_back();
}

std::int32_t Symptoms::delay_ms() const {
  return delays_ms_.empty() || delays_ms_.front() < 0 ? -1 : std::ranges::max(delays_ms_);
}

std::string Symptoms::ailment() const {
  const bool is_stuck = has_stuck_thread();
  if (disk_waits() >= kHungSamples || (is_stuck && last_.call_waits >= kHungSamples - 1))
    return "its disk hangs";
  if (slow_probes_ % 2 == 1 && (is_stuck || std::popcount(slow_probes_) >= kSlowSamples))
    return "its disk is slow";
  return is_stuck ? "one of its I/O threads is stuck" : "";
}

bool Symptoms::has_stuck_thread() const {
  return last_.thread_waits >= kHungSamples;
}

bool Symptoms::is_grave() const {
  return std::max(disk_waits(), last_.thread_waits) >= kGraveSamples;
}

bool Symptoms::strands_clients(bool is_replaced) const {
  if (is_replaced) return std::max(disk_waits(), last_.thread_waits) >= kHungSamples;
  // The stuck thread may be the one that would get the news. Outside a file call, it may only be busy.
  return last_.verdict_waits >= kHungSamples &&
         last_.thread_waits >= (last_.call_waits >= kHungSamples ? kGraveSamples : kBusySamples);
}

bool Symptoms::outlives_verdict() const {
  return last_.verdict_waits >= kGraveSamples && delay_ms() < controller::kSuspectDelayMs;
}

}  // namespace barnabas::node
