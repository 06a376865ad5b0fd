// The metrics of a producer or a consumer.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string_view>

namespace barnabas::client {

// Not thread-safe. Names are literals: those of Kafka's metrics without their last part.
struct Measurements {
  struct Samples {
    double count = 0;
    double sum = 0;
    double largest = 0;
  };

  // For NAME-total and NAME-rate.
  void count(std::string_view name, std::size_t amount = 1) { totals[name] += amount; }
  // For NAME-avg and NAME-max.
  void sample(std::string_view name, double value) {
    Samples& known = samples[name];
    known = {known.count + 1, known.sum + value, std::max(known.largest, value)};
  }
  // The same with the milliseconds since `then`.
  void sample_time(std::string_view name, std::chrono::steady_clock::time_point then) {
    sample(name, std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - then).count());
  }

  std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
  std::map<std::string_view, std::uint64_t> totals;
  std::map<std::string_view, Samples> samples;
};

}  // namespace barnabas::client
