// What a broker measures of its own health, and what the controller concludes from it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace barnabas::controller {

// From this delay on, a node suspects its disk, and the controller compares it with the others.
inline constexpr std::int32_t kSuspectDelayMs = 200;

struct Vitals {
  // The longest recent wait for a probe of its disks or threads; -1 while it does not probe.
  std::int32_t delay_ms = -1;
  // Set while the delay is long or lasting, as a clause: "its disk hangs".
  std::string ailment = {};
  // The leaders that do not answer its fetches.
  std::vector<std::int32_t> silent_leaders = {};
  // From the last verdict, for a new controller.
  std::string set_aside_for = {};
  bool operator==(const Vitals&) const = default;
};

struct HealthVerdict {
  std::string set_aside_for = {};  // a clause; empty unless the broker is set aside
  bool should_probe = false;
};

}  // namespace barnabas::controller
