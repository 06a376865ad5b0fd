#include "broker/partition/leadership_check.h"

#include <algorithm>
#include <utility>

namespace barnabas::broker {
namespace {

constexpr std::int64_t kMaxLeadershipPollMs = 25;
constexpr std::int64_t kLeadershipTimeoutMs = 1'000;
// A controller can name a successor at any time, for example when a firewall refuses its connections. The
// lease ends within 2 s after that, or within 5 s if a former controller still renews it.
constexpr std::int64_t kOutlastsOldLeaseMs = 6'000;

struct LeadershipDoubt {
  std::weak_ptr<Partition> partition;
  Partition::Committed done;
  FetchesSince fetches;
};

void resolve_doubt(const LeadershipCheck& check, LeadershipDoubt doubt) {
  using protocol::ErrorCode;
  const std::int64_t waited_ms = check.clock.monotonic_ms() - doubt.fetches.asked_ms;
  const bool has_lease = check.has_lease();
  const auto partition = doubt.partition.lock();
  if (!partition || !partition->is_leader()) return doubt.done(ErrorCode::kNotLeaderOrFollower);
  if (has_lease && waited_ms >= kOutlastsOldLeaseMs) return doubt.done(ErrorCode::kNone);
  if (partition->watermark().is_followed(doubt.fetches)) return doubt.done(ErrorCode::kNone);
  if (!has_lease && waited_ms >= kLeadershipTimeoutMs) return doubt.done(ErrorCode::kRequestTimedOut);
  check.hurry_followers();
  const std::chrono::milliseconds pause(std::clamp<std::int64_t>(waited_ms / 4, 1, kMaxLeadershipPollMs));
  check.scheduler.after(
      pause, [&check, open = std::move(doubt)]() mutable { resolve_doubt(check, std::move(open)); });
}

}  // namespace

void LeadershipCheck::run(const std::shared_ptr<Partition>& partition, Partition::Committed done) const {
  resolve_doubt(*this, {partition, std::move(done), {clock.monotonic_ms()}});
}

}  // namespace barnabas::broker
