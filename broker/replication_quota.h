// Limits the bytes per second that replicas out of sync are copied with.
#pragma once

#include <cstdint>
#include <deque>
#include <limits>
#include <optional>

#include "common/clock.h"
#include "common/mutex.h"

namespace barnabas::broker {

// Thread-safe. Delays nothing by itself: who copies asks is_exceeded() before each read. As in Kafka, the
// rate is the average of the last samples, so that a quota is exceeded until the average has fallen.
class ReplicationQuota {
 public:
  static constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();

  struct Samples {
    std::int64_t count = 11;
    std::int64_t length_ms = 1000;
  };
  ReplicationQuota(const Clock& clock, const Samples& samples) : clock_(clock), limits_(samples) {}

  void set_rate(std::int64_t bytes_per_second);
  void record(std::int64_t bytes);
  bool is_exceeded() const;
  // What the rate allows in the time of one sample. The average forgets what a larger read takes too much.
  std::int64_t bytes_per_sample() const;
  // Whether is_exceeded() has been true within the time of the samples.
  bool has_held_back() const;

 private:
  struct Sample {
    std::int64_t begin_ms = 0;
    std::int64_t bytes = 0;
  };
  void drop_old(std::int64_t now_ms) const REQUIRES(mutex_);

  const Clock& clock_;
  const Samples limits_;
  mutable Mutex mutex_;
  std::int64_t rate_ GUARDED_BY(mutex_) = kUnlimited;
  mutable std::deque<Sample> samples_ GUARDED_BY(mutex_);
  mutable std::optional<std::int64_t> exceeded_ms_ GUARDED_BY(mutex_);
};

// Of one broker. A rate counts all replicas together.
struct ReplicationQuotas {
  ReplicationQuotas(const Clock& clock, const ReplicationQuota::Samples& between_brokers,
                    const ReplicationQuota::Samples& between_directories)
      : leader(clock, between_brokers), follower(clock, between_brokers), moves(clock, between_directories) {}

  ReplicationQuota leader;    // leader.replication.throttled.rate
  ReplicationQuota follower;  // follower.replication.throttled.rate
  ReplicationQuota moves;     // replica.alter.log.dirs.io.max.bytes.per.second
};

}  // namespace barnabas::broker
