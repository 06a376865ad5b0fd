// The recent idle share of the I/O threads, for Kafka's idle metrics of network and handler threads.
#pragma once

#include <cstdint>
#include <functional>

#include "common/clock.h"

namespace barnabas::node {

// Not thread-safe. `cpu_seconds` returns the CPU time that all threads have used since their start.
class IdleShare {
 public:
  IdleShare(const Clock& clock, std::function<double()> cpu_seconds)
      : clock_(clock), cpu_seconds_(std::move(cpu_seconds)), since_{clock_.monotonic_ns(), cpu_seconds_()} {}

  // Returns 0 (busy) to 1 (idle) for the time since the last measurement. Measures at most once a second and
  // repeats the last value in between. `threads` is the number of threads in use.
  double measure(std::size_t threads) {
    const Moment now{clock_.monotonic_ns(), cpu_seconds_()};
    const double passed_seconds = static_cast<double>(now.at_ns - since_.at_ns) / 1e9;
    if (passed_seconds < 1) return share_;
    const double used =
        (now.cpu_seconds - since_.cpu_seconds) / (passed_seconds * static_cast<double>(threads));
    share_ = used < 0 ? 1 : used > 1 ? 0 : 1 - used;
    since_ = now;
    idle_ns_ += share_ * passed_seconds * 1e9;
    return share_;
  }
  // Of one thread on average, up to the last measurement that was not given twice.
  double idle_ns() const { return idle_ns_; }

 private:
  struct Moment {
    std::int64_t at_ns = 0;
    double cpu_seconds = 0;
  };
  const Clock& clock_;
  const std::function<double()> cpu_seconds_;
  Moment since_;
  double share_ = 1;
  double idle_ns_ = 0;
};

}  // namespace barnabas::node
