// Turns a node's measurements into what it reports of its health.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

namespace barnabas::node {

// Takes one sample a second, and has no clock: a process that stands still takes no samples, so that time
// does not count. Used by one thread at a time.
class Symptoms {
 public:
  struct Sample {
    std::int32_t probe_ms = -1;  // of the last finished probe of the disks; -1 without one
    // For how many samples the same probe, file call, and task for an I/O thread have been waiting.
    int probe_waits = 0;
    int call_waits = 0;
    int thread_waits = 0;
    int verdict_waits = 0;  // since the controller last asked for probes, as it does of each suspect
  };
  void add(const Sample& sample);

  // These two as in controller::Vitals.
  std::int32_t delay_ms() const;
  std::string ailment() const;
  bool has_stuck_thread() const;
  // Whether the node is not ready, even without a verdict of the controller.
  bool is_grave() const;
  // Whether clients would wait here in vain, although other brokers have probably taken over.
  bool strands_clients(bool is_replaced) const;
  // Whether the node is well, and no controller has repeated its verdict for a while.
  bool outlives_verdict() const;

 private:
  int disk_waits() const;

  Sample last_;
  std::deque<std::int32_t> delays_ms_;  // the newest first
  std::uint16_t slow_probes_ = 0;       // a bit for each of the last 16 samples
};

}  // namespace barnabas::node
