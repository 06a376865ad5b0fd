// Writes metrics once more under the names that other exporters give them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/monitoring/metrics.h"

namespace barnabas {

// The increase per second of one series, as a moving average over one minute. Not thread-safe.
class MovingRate {
 public:
  // The first average starts at `at_ns`, when the value was `total`.
  MovingRate(double total, std::int64_t at_ns) : total_(total), at_ns_(at_ns) {}

  // Returns the average, given the current value `total`. Repeats the last result within one second.
  double update(double total, std::int64_t now_ns);

 private:
  double total_;
  std::int64_t at_ns_;
  std::optional<double> per_second_;
};

// Writes the aliases of a registry. Owned by the registry and guarded by its lock.
class MetricAliases {
 public:
  explicit MetricAliases(std::int64_t now_ns) : looked_ns_(now_ns) {}

  // The strings that the rows refer to must outlive this object.
  void set(std::span<const MetricAlias> rows) { rows_.assign(rows.begin(), rows.end()); }
  // Adds the aliases in the order of the rows, so that an alias can be the source of a later one.
  void write(MetricsWriter& writer, std::int64_t now_ns);

 private:
  struct Rate {
    MovingRate rate;
    std::uint64_t look = 0;  // the last write() that had this series
  };
  void append_rate(const MetricAlias& row, MetricType source_type, std::string_view sample, std::string& out,
                   std::int64_t now_ns);

  std::vector<MetricAlias> rows_;
  std::map<std::string, Rate, std::less<>> rates_;  // by name and labels
  std::int64_t looked_ns_;
  std::uint64_t looks_ = 0;
};

}  // namespace barnabas
