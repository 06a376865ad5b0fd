// The differences that were found: lines in the log, and the last ones for the HTTP endpoint.
#pragma once

#include <cstdint>
#include <deque>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/encoding/json.h"
#include "common/mutex.h"
#include "proxy/compare/differences.h"

namespace barnabas::proxy::compare {

struct SeenDifference {
  std::string_view api;
  std::int16_t version = 0;
  Difference difference;     // the last one at this place
  std::int64_t count = 0;    // how often responses of this API differed at this place
  std::int64_t last_ms = 0;  // since 1970
};

json::Value to_json(const SeenDifference& seen);

// Any thread.
class DifferenceLog {
 public:
  DifferenceLog(std::string cluster, const Clock& clock) : cluster_(std::move(cluster)), clock_(clock) {}

  // Writes a line of JSON under "proxy.compare", up to kLinesPerSecond.
  void add(std::string_view api, std::int16_t version, const Difference& difference);
  // One for each place, the last first; up to kMaxPlaces.
  std::vector<SeenDifference> latest() const;

  static constexpr int kLinesPerSecond = 10;
  static constexpr std::size_t kMaxPlaces = 100;

 private:
  const std::string cluster_;
  const Clock& clock_;
  mutable Mutex mutex_;
  std::deque<SeenDifference> seen_ GUARDED_BY(mutex_);  // the last first
  std::int64_t second_ GUARDED_BY(mutex_) = 0;          // the time that lines_ counts for
  int lines_ GUARDED_BY(mutex_) = 0;
  std::int64_t unwritten_ GUARDED_BY(mutex_) = 0;  // since the last line
};

}  // namespace barnabas::proxy::compare
