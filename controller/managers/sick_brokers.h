// Decides which broker is set aside, because it sends heartbeats but cannot do its work.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/vitals.h"

namespace barnabas::controller {

// Its state is in no record; a new controller learns it from the reports. Times are monotonic milliseconds.
// Used on the controller's thread.
class SickBrokers {
 public:
  explicit SickBrokers(std::int64_t max_backoff_ms) : max_backoff_ms_(max_backoff_ms) {}

  // Judges only the broker that reports, because a silent one gets fenced. `active` are the unfenced brokers.
  HealthVerdict report(std::int32_t broker, Vitals vitals, const std::vector<std::int32_t>& active,
                       std::int64_t now_ms);
  // For the active controller, if it is no broker. It is compared with the brokers, but never set aside.
  bool judge_controller(const Vitals& vitals, const std::vector<std::int32_t>& active, std::int64_t now_ms);
  // Whether a leader must keep these active followers in sync for now, because the fault may be its own.
  bool delays_shrink(std::int32_t leader, std::size_t followers);
  // The broker has a new process.
  void forget(std::int32_t broker);

  // -1 if no broker is set aside.
  std::int32_t aside() const { return aside_; }
  // The reason as a clause; empty unless this broker is set aside.
  std::string set_aside_for(std::int32_t broker) const { return broker == aside_ ? reason_ : std::string(); }

 private:
  struct Known {
    Vitals vitals;
    std::int64_t heard_ms = 0;
    std::optional<std::int64_t> unreached_since_ms;
    std::optional<std::int64_t> delayed_since_ms;
    bool is_slower = false;  // than most others
    std::int64_t backoff_ms = 0;
    std::int64_t unwell_ms = 0;  // the last time at which it was aside and not well
  };
  struct Comparison {
    // More than half of the other brokers have at most this delay; nullopt if too few have probed.
    std::optional<std::int64_t> usual_delay_ms;
    bool is_unreached = false;
  };

  Comparison compare(std::int32_t broker, const std::vector<std::int32_t>& active, std::int64_t now_ms) const;
  static std::string diagnose(const Known& known, const Comparison& others, std::int64_t now_ms);
  void set_aside(std::int32_t broker, std::string reason, std::int64_t now_ms);

  std::int64_t max_backoff_ms_;
  std::map<std::int32_t, Known> known_;
  std::int32_t aside_ = -1;
  std::string reason_;
  std::int64_t probe_until_ms_ = 0;
};

}  // namespace barnabas::controller
