// Decides when to delay reads from a pipelining client, like interrupt coalescing in network cards.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace barnabas::network {

// A client that sends requests without waiting for responses wakes the thread for one or two requests at a
// time. With delayed reads, about a dozen requests share one wake-up, one write to the log and one send. One
// object per connection, used on its thread.
class ReadCoalescing {
 public:
  // Delay of the next read. Small compared with the time that requests queue at such rates.
  static constexpr std::chrono::microseconds kPause{300};

  // Records that `requests` had arrived together, before any of them was answered.
  void took(std::uint64_t requests) {
    if (requests == 0) return;
    // After a pause, the client must again have sent many requests. If not, the pause only added latency.
    if (std::exchange(paused_, false)) runs_ahead_ = false;
    runs_ahead_ |= requests > kMaxAwaited;
  }

  // Call after handling requests; `bytes` were received. Returns true if the next read should wait for
  // kPause.
  bool pauses_after(std::size_t bytes, std::int64_t now_ns) {
    if (!runs_ahead_ || bytes < kBurstBytes) return false;
    const bool sustained = now_ns - burst_at_ns_ < kSustainedNs;
    burst_at_ns_ = now_ns;
    return paused_ = sustained;
  }

 private:
  // Kafka clients that preserve order send at most this many requests before they wait for a response
  // (max.in.flight.requests.per.connection). A pause would reduce their throughput.
  static constexpr std::uint64_t kMaxAwaited = 5;
  static constexpr std::size_t kBurstBytes = 16 * 1024;
  static constexpr std::int64_t kSustainedNs = 1'000'000;  // between bursts

  bool runs_ahead_ = false;
  bool paused_ = false;
  std::int64_t burst_at_ns_ = -kSustainedNs;
};

}  // namespace barnabas::network
