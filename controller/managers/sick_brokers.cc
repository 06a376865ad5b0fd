#include "controller/managers/sick_brokers.h"

#include <algorithm>
#include <utility>

#include "common/contains.h"

namespace barnabas::controller {
namespace {

// A broker that probes reports once a second.
constexpr std::int64_t kFreshVitalsMs = 4'000;
constexpr std::int64_t kSickDelayFactor = 10;
// Brokers with this delay may be at the start of the same hang.
constexpr std::int64_t kUnfitPeerDelayMs = 1'000;
// After a pause of the leader, its followers need a moment to report that it answers again.
constexpr std::int64_t kMinUnreachedMs = 3'000;
// Enough for each diagnosis. Shrinks pass during the rest of the period.
constexpr std::int64_t kShrinkDelayMs = 20'000;
constexpr std::int64_t kShrinkDelayPeriodMs = 30'000;
constexpr std::int64_t kFirstSickBackoffMs = 10'000;
constexpr std::int64_t kForgetSicknessMs = 3'600'000;
constexpr std::size_t kMaxAilmentBytes = 200;

}  // namespace

SickBrokers::Comparison SickBrokers::compare(std::int32_t broker, const std::vector<std::int32_t>& active,
                                             std::int64_t now_ms) const {
  std::vector<std::int64_t> delays;
  std::size_t peers = 0;
  int complaints = 0;
  for (const std::int32_t id : active) {
    if (id == broker) continue;
    ++peers;
    const auto found = known_.find(id);
    if (found == known_.end() || now_ms - found->second.heard_ms > kFreshVitalsMs) continue;
    const Vitals& vitals = found->second.vitals;
    if (vitals.delay_ms >= 0) delays.push_back(vitals.delay_ms);
    // A follower that misses several leaders, or is slow, probably has the fault itself.
    if (vitals.silent_leaders.size() == 1 && vitals.silent_leaders.front() == broker &&
        vitals.delay_ms < kUnfitPeerDelayMs)
      ++complaints;
  }
  std::ranges::sort(delays);
  Comparison others;
  if (delays.size() > peers / 2) others.usual_delay_ms = delays[peers / 2];
  others.is_unreached = complaints >= 2;
  return others;
}

std::string SickBrokers::diagnose(const Known& known, const Comparison& others, std::int64_t now_ms) {
  const std::int64_t usual_ms = others.usual_delay_ms.value_or(kUnfitPeerDelayMs);
  // A broker that does not probe would not follow the verdict either: it is older, or Apache Kafka.
  if (usual_ms >= kUnfitPeerDelayMs || known.vitals.delay_ms < 0) return {};
  if (!known.vitals.ailment.empty() && known.vitals.delay_ms >= kSickDelayFactor * usual_ms)
    return known.vitals.ailment;
  if (usual_ms < kSuspectDelayMs && now_ms - known.unreached_since_ms.value_or(now_ms) >= kMinUnreachedMs)
    return "its followers get no answers from it";
  return {};
}

void SickBrokers::set_aside(std::int32_t broker, std::string reason, std::int64_t now_ms) {
  Known& known = known_[broker];
  if (now_ms - known.unwell_ms > kForgetSicknessMs + known.backoff_ms) known.backoff_ms = 0;
  known.backoff_ms = std::min(std::max(2 * known.backoff_ms, kFirstSickBackoffMs), max_backoff_ms_);
  known.unwell_ms = now_ms;
  known.delayed_since_ms.reset();
  aside_ = broker;
  reason_ = std::move(reason);
  reason_.resize(std::min(reason_.size(), kMaxAilmentBytes));
}

HealthVerdict SickBrokers::report(std::int32_t broker, Vitals vitals, const std::vector<std::int32_t>& active,
                                  std::int64_t now_ms) {
  const bool is_first = !known_.contains(broker);
  Known& known = known_[broker];
  known.vitals = std::move(vitals);
  const bool was_silent = now_ms - std::exchange(known.heard_ms, now_ms) > kFreshVitalsMs;
  const Comparison others = compare(broker, active, now_ms);
  if (was_silent || !others.is_unreached) known.unreached_since_ms.reset();
  if (others.is_unreached && !known.unreached_since_ms) known.unreached_since_ms = now_ms;

  const std::int64_t delay_ms = known.vitals.delay_ms;
  known.is_slower = delay_ms >= kSuspectDelayMs && delay_ms > 2 * others.usual_delay_ms.value_or(0);
  if (broker == aside_) {
    if (was_silent || known.is_slower || others.is_unreached)
      known.unwell_ms = now_ms;
    else if (now_ms - known.unwell_ms >= known.backoff_ms)
      aside_ = -1;
  } else if (!contains(active, aside_)) {
    // Later reports may repeat a verdict that this controller has ended.
    const bool was_aside = is_first && !known.vitals.set_aside_for.empty();
    std::string reason = was_aside ? known.vitals.set_aside_for : diagnose(known, others, now_ms);
    if (!reason.empty()) set_aside(broker, std::move(reason), now_ms);
  }
  if (broker == aside_ || delay_ms >= kSuspectDelayMs || others.is_unreached)
    probe_until_ms_ = now_ms + kFreshVitalsMs;
  return {set_aside_for(broker), now_ms < probe_until_ms_};
}

bool SickBrokers::judge_controller(const Vitals& vitals, const std::vector<std::int32_t>& active,
                                   std::int64_t now_ms) {
  if (vitals.delay_ms >= kSuspectDelayMs) probe_until_ms_ = now_ms + kFreshVitalsMs;
  Known own;
  own.vitals = vitals;
  return !diagnose(own, compare(-1, active, now_ms), now_ms).empty();
}

// The leader's reports are the clock, because it gets fenced without them.
bool SickBrokers::delays_shrink(std::int32_t leader, std::size_t followers) {
  const auto found = known_.find(leader);
  if (found == known_.end() || aside_ >= 0) return false;
  Known& known = found->second;
  if (followers < (known.is_slower ? 1U : 2U)) return false;
  if (!known.delayed_since_ms || known.heard_ms - *known.delayed_since_ms > kShrinkDelayPeriodMs)
    known.delayed_since_ms = known.heard_ms;
  return known.heard_ms - *known.delayed_since_ms < kShrinkDelayMs;
}

void SickBrokers::forget(std::int32_t broker) {
  known_.erase(broker);
  if (broker == aside_) aside_ = -1;
}

}  // namespace barnabas::controller
