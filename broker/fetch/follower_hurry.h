// Makes followers ask soon for the partitions that this broker has begun to lead.
#pragma once

#include <atomic>
#include <cstdint>

#include "broker/partition/data_watch.h"
#include "common/clock.h"

namespace barnabas::broker {

// Writes with acks=all to a new leader wait until its followers have asked for the partition. A follower of
// Apache Kafka asks only after the response to its previous fetch, which may be held for lack of records. So
// the leader ends those fetches, and holds the next ones briefly: the follower may not know the change yet.
// Thread-safe.
class FollowerHurry {
 public:
  static constexpr std::int64_t kLastsMs = 1'000;
  static constexpr std::int32_t kMaxWaitMs = 20;  // of a fetch in that time

  // `clock` must outlive this object.
  explicit FollowerHurry(const Clock& clock) : clock_(clock) {}

  // Begins or extends the hurry. No lock may be held: fetches are answered here.
  void begin() {
    const std::int64_t now_ms = clock_.monotonic_ms();
    if (until_ms_.exchange(now_ms + kLastsMs) <= now_ms) held_.wake();
  }
  bool is_on() const { return clock_.monotonic_ms() < until_ms_.load(); }
  // The waiting fetches of followers. A fetch adds itself before it calls is_on().
  WatchList& held() { return held_; }

 private:
  const Clock& clock_;
  std::atomic<std::int64_t> until_ms_{INT64_MIN};
  WatchList held_;
};

}  // namespace barnabas::broker
