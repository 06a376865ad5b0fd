// Keeps the batches of an idempotent producer in order while a partition becomes available.
#pragma once

#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>

#include "common/clock.h"
#include "common/mutex.h"

namespace barnabas::broker {

// A log accepts any sequence from a producer that it does not know, whose earlier records may be deleted. So
// if a first batch is refused just before this broker becomes the leader, the next one in flight would be
// accepted, and the retry of the first one never. This table remembers such refusals for a short time. One
// for a broker; any thread.
class ExpectedRetries {
 public:
  // Batches in flight follow within milliseconds. A producer that has given up waits no longer than this:
  // Java's keeps its epoch when its retries run out, so its later batches fail for as long.
  static constexpr std::int64_t kLifetimeMs = 5'000;
  // Further refusals are not remembered. Half of the room is reserved for sequence 0.
  static constexpr std::size_t kMax = 20'000;

  // A producer's batches to one partition.
  struct Stream {
    std::int64_t producer_id = -1;
    std::int16_t epoch = -1;
    std::size_t topic = 0;  // a hash, because a refused name can have any length
    std::int32_t partition = 0;
    auto operator<=>(const Stream&) const = default;
  };

  // Takes no lock, so that other writes need not call admits().
  bool empty() const { return empty_.load(std::memory_order_acquire); }
  // The batch with this base sequence got an error after which the producer sends it again.
  void expect(const Stream& stream, std::int32_t sequence, const Clock& clock);
  // False if an earlier batch is expected first. The expected batch itself ends the wait.
  bool admits(const Stream& stream, std::int32_t sequence, const Clock& clock);

 private:
  struct Retry {
    std::int32_t sequence = 0;
    std::int64_t ends_ms = 0;
  };
  void sweep(std::int64_t now_ms) REQUIRES(mutex_);

  std::atomic<bool> empty_ = true;
  Mutex mutex_;
  std::map<Stream, Retry> retries_ GUARDED_BY(mutex_);
  std::int64_t next_sweep_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::broker
