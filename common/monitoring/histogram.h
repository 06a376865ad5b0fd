// Latencies in fixed buckets, as a Prometheus histogram.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace barnabas {

// Counts durations since the start. Unlike the quantiles of a Summary, buckets can be added up over servers.
// Any thread, lock-free.
class LatencyHistogram {
 public:
  struct Bound {
    std::int64_t us;           // the longest duration in the bucket
    std::string_view seconds;  // the same as text
  };
  static constexpr std::array<Bound, 16> kBounds{{{100, "0.0001"},
                                                  {250, "0.00025"},
                                                  {500, "0.0005"},
                                                  {1'000, "0.001"},
                                                  {2'500, "0.0025"},
                                                  {5'000, "0.005"},
                                                  {10'000, "0.01"},
                                                  {25'000, "0.025"},
                                                  {50'000, "0.05"},
                                                  {100'000, "0.1"},
                                                  {250'000, "0.25"},
                                                  {500'000, "0.5"},
                                                  {1'000'000, "1"},
                                                  {2'500'000, "2.5"},
                                                  {5'000'000, "5"},
                                                  {10'000'000, "10"}}};

  void record(std::int64_t us) {
    const auto bucket = std::ranges::lower_bound(kBounds, us, {}, &Bound::us) - kBounds.begin();
    counts_[static_cast<std::size_t>(bucket)].fetch_add(1, std::memory_order_relaxed);
    sum_us_.fetch_add(us, std::memory_order_relaxed);
  }
  // The number of durations in a bucket; the last bucket, behind all bounds, has the longer ones.
  std::int64_t count(std::size_t bucket) const { return counts_[bucket].load(std::memory_order_relaxed); }
  std::int64_t sum_us() const { return sum_us_.load(std::memory_order_relaxed); }

 private:
  std::array<std::atomic<std::int64_t>, kBounds.size() + 1> counts_{};
  std::atomic<std::int64_t> sum_us_{0};
};

}  // namespace barnabas
