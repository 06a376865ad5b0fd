#include "tools/framework/pace.h"

#include <algorithm>
#include <thread>

#include "tools/framework/stop_signal.h"

namespace barnabas::tools {

using std::chrono::steady_clock;

void Pace::wait_for(std::int64_t count) const {
  constexpr std::chrono::milliseconds kMaxSleep{100};  // a signal does not end a sleep
  if (per_second_ <= 0) return;
  const auto due = began_ + std::chrono::duration_cast<steady_clock::duration>(
                                std::chrono::duration<double>(static_cast<double>(count) / per_second_));
  for (auto now = steady_clock::now(); now < due && stop_signal() == 0; now = steady_clock::now())
    std::this_thread::sleep_until(std::min(due, now + kMaxSleep));
}

}  // namespace barnabas::tools
