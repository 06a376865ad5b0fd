// Keeps long conversions of old versions away from the I/O threads.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/result.h"
#include "proxy/filters/record_work.h"

namespace barnabas::proxy {

constexpr std::size_t kQuickConversionBytes = 2 << 20;

// Converts one frame after the other, for one direction of a connection. Belongs to its thread, and may end
// while a conversion runs.
template <class Converted>
class OldConversion {
 public:
  using Outcome = std::optional<Result<Converted, std::string>>;

  // Nothing: call take() after `resume`. Without `work`, it never waits. `fits` and `convert` are as in
  // ChangedResponse, and own what they use.
  Outcome begin(RecordWork* work, ByteView frame, const Resume& resume, auto fits, auto convert) {
    if (work == nullptr) return convert(frame);
    state_ = std::make_shared<State>();
    const auto job = [state = state_.get(), fits, convert](ByteView bytes, Allowance allowance) {
      const bool is_quick = !allowance.has_room_for(kQuickConversionBytes + 1);
      if (is_quick && !fits(bytes, allowance)) return false;
      state->outcome.emplace(convert(bytes));
      return true;
    };
    if (work->run({frame, {state_, &state_->is_waiting}, state_->has_long_work, time_of_turn_}, resume, job))
      return std::nullopt;
    return take();
  }
  bool has_begun() const { return state_ != nullptr; }
  // Nothing while the conversion runs.
  Outcome take() {
    if (state_->is_waiting) return std::nullopt;
    return std::move(std::exchange(state_, nullptr)->outcome);
  }

 private:
  struct State {
    std::atomic<bool> is_waiting = false;
    bool has_long_work = false;
    Outcome outcome;
  };
  std::shared_ptr<State> state_;
  std::chrono::nanoseconds time_of_turn_{0};
};

}  // namespace barnabas::proxy
