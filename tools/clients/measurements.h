// The metrics of a producer or a consumer, for --print-metrics.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string_view>

namespace barnabas::tools {

// Not thread-safe. Names are literals: those of Kafka's metrics without their last part.
class Measurements {
 public:
  // For NAME-total and NAME-rate, which is per second since the construction.
  void count(std::string_view name, std::size_t amount = 1) { totals_[name] += amount; }
  // For NAME-avg and NAME-max.
  void sample(std::string_view name, double value);
  // The same with the milliseconds since `began`.
  void sample_time(std::string_view name, std::chrono::steady_clock::time_point began);

  // Prints the table of Kafka's tools.
  void print(std::string_view group, std::string_view client_id) const;

 private:
  struct Samples {
    double count = 0;
    double sum = 0;
    double largest = 0;
  };

  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::map<std::string_view, std::uint64_t> totals_;
  std::map<std::string_view, Samples> samples_;
};

}  // namespace barnabas::tools
