#include "broker/partition/leadership_check.h"

#include <utility>

namespace barnabas::broker {
namespace {

constexpr std::chrono::milliseconds kLeadershipPoll(25);
constexpr std::int64_t kLeadershipTimeoutMs = 1'000;

struct LeadershipDoubt {
  std::weak_ptr<Partition> partition;
  Partition::Committed done;
  std::int64_t since_ms = 0;
  std::int64_t deadline_ms = 0;
  // The first fetch of a follower may be old, for example after a pause of this process. The second one
  // follows a response.
  int rounds = 2;
};

void resolve_doubt(const LeadershipCheck& check, LeadershipDoubt doubt) {
  using protocol::ErrorCode;
  const bool has_lease = check.has_lease();
  const auto partition = doubt.partition.lock();
  if (!partition || !partition->is_leader()) return doubt.done(ErrorCode::kNotLeaderOrFollower);
  if (has_lease) return doubt.done(ErrorCode::kNone);
  while (partition->watermark().is_followed_after(doubt.since_ms)) {
    if (--doubt.rounds == 0) return doubt.done(ErrorCode::kNone);
    doubt.since_ms = check.clock.monotonic_ms();
  }
  if (check.clock.monotonic_ms() >= doubt.deadline_ms) return doubt.done(ErrorCode::kRequestTimedOut);
  check.hurry_followers();
  check.scheduler.after(kLeadershipPoll, [&check, open = std::move(doubt)]() mutable {
    resolve_doubt(check, std::move(open));
  });
}

}  // namespace

void LeadershipCheck::run(const std::shared_ptr<Partition>& partition, Partition::Committed done) const {
  const std::int64_t now_ms = clock.monotonic_ms();
  resolve_doubt(*this, {partition, std::move(done), now_ms, now_ms + kLeadershipTimeoutMs});
}

}  // namespace barnabas::broker
