// The brokers that have lately reported a longer switch log than an instance has read.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "common/mutex.h"
#include "proxy/switch/write_gate.h"

namespace barnabas::proxy {

// The end of a log is -1 if it has no topic. Any thread may call.
class WitnessReports {
 public:
  // Without a known topic, an end of 0 only means that it exists.
  void note(std::int32_t broker, std::int64_t end, std::int64_t known_end) {
    const MutexLock lock(mutex_);
    if (end <= known_end) {
      reports_.erase(broker);
      return;
    }
    Report& report = reports_[broker];
    report.end = end == 0 ? std::max(report.end, end) : end;
    report.until = std::chrono::steady_clock::now() + kLife;
    has_news_ = true;
  }

  // Forgets what a read has reached. Returns the broker with the longest log if one has reported since the
  // last call.
  std::optional<std::int32_t> take_news(std::int64_t known_end) {
    const MutexLock lock(mutex_);
    std::erase_if(reports_, [known_end](const auto& one) { return one.second.end <= known_end; });
    const auto best = longest();
    return std::exchange(has_news_, false) && best != reports_.end() ? std::optional(best->first)
                                                                     : std::nullopt;
  }

  // No shorter log may give a lease.
  std::int64_t owed_end() {
    const MutexLock lock(mutex_);
    const auto best = longest();
    return best == reports_.end() ? -1 : best->second.end;
  }

 private:
  static constexpr auto kLife = WriteGate::kLease * 2;  // The reported record may never be replicated.

  struct Report {
    std::int64_t end = -1;
    WriteGate::Time until;
  };
  using Reports = std::map<std::int32_t, Report>;

  Reports::iterator longest() REQUIRES(mutex_) {
    const WriteGate::Time now = std::chrono::steady_clock::now();
    std::erase_if(reports_, [now](const auto& one) { return one.second.until <= now; });
    // Of equal reports the latest wins, because the other brokers may have died.
    return std::ranges::max_element(
        reports_, {}, [](const auto& one) { return std::pair(one.second.end, one.second.until); });
  }

  Mutex mutex_;
  Reports reports_ GUARDED_BY(mutex_);
  bool has_news_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::proxy
