// Seeded choices.
#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <vector>

#include "common/random.h"

namespace barnabas::node::simulation {

using namespace std::chrono_literals;
using Time = std::chrono::nanoseconds;  // virtual; as a point in time, it counts from the start of the round

class Dice {
 public:
  explicit Dice(std::uint64_t seed) : random_(seeded_random(seed)) {}

  std::uint64_t next() { return random_->next(); }
  // From `least` to `most`, both included.
  template <class Number>
  Number between(Number least, Number most) {
    return least + static_cast<Number>(random_->below(static_cast<std::uint64_t>(most - least) + 1));
  }
  bool one_in(int count) { return between(1, count) == 1; }
  Time up_to(Time most) { return Time(between<std::int64_t>(0, most.count())); }

  template <class Range>
  auto& element(Range& range) {
    return *std::next(std::begin(range), between<std::ptrdiff_t>(0, std::ssize(range) - 1));
  }
  template <class Value>
  Value pick(std::initializer_list<Value> values) {
    return element(values);
  }
  // At most `count` of the values, in a random order.
  template <class Value>
  std::vector<Value> sample(std::vector<Value> values, std::size_t count = SIZE_MAX) {
    for (std::size_t at = 1; at < values.size(); ++at)
      std::swap(values[at], values[between<std::size_t>(0, at)]);
    while (values.size() > count) values.pop_back();
    return values;
  }

 private:
  std::unique_ptr<Random> random_;
};

}  // namespace barnabas::node::simulation
