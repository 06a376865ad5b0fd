// Checks that the calls on one topic name are linearizable: each seems to take effect at one moment between
// its beginning and its reply.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "common/strings/text.h"
#include "common/uuid.h"

namespace barnabas::controller::testing {

// The state of a name is the id of its topic, or zero without one.
struct Call {
  // Without a reply, or with a refusal. The call takes effect at any later time, or never.
  static constexpr std::int64_t kOpen = std::numeric_limits<std::int64_t>::max();

  std::int64_t began = 0;
  std::int64_t ended = kOpen;
  std::optional<Uuid> found;  // the state according to its reply; nullopt: some topic
  std::optional<Uuid> left;   // the state afterwards; nullopt: the same

  bool fits(const Uuid& state) const { return found ? *found == state : state != Uuid(); }
};

// Searches for an order of the calls that explains all replies. Knows nothing of logs or epochs.
class History {
 public:
  explicit History(std::vector<Call> calls) : calls_(std::move(calls)), is_placed_(calls_.size()) {
    std::ranges::stable_sort(calls_, {}, &Call::ended);  // the likeliest order is tried first
  }

  bool is_linearizable() { return can_continue(Uuid()); }

  // One line for each call.
  std::string describe() const {
    std::string text;
    for (const Call& call : calls_)
      text += concat(call.began, " to ", call.ended == Call::kOpen ? "?" : concat(call.ended), ": found ",
                     call.found ? call.found->to_string() : "a topic",
                     call.left ? ", left " + call.left->to_string() : "", "\n");
    return text;
  }

 private:
  // `before` is the previous state if an open call has changed it. Another open call need not undo that.
  bool can_continue(const Uuid& state, const std::optional<Uuid>& before = std::nullopt) {
    std::int64_t first_end = Call::kOpen;
    for (std::size_t i = 0; i < calls_.size(); ++i)
      if (!is_placed_[i]) first_end = std::min(first_end, calls_[i].ended);
    if (first_end == Call::kOpen) return true;
    if (!tried_.emplace(is_placed_, state, before).second) return false;
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      const Call& call = calls_[i];
      const bool is_open = call.ended == Call::kOpen;
      const bool matters = !is_open || (call.left && call.left != before);
      if (is_placed_[i] || !matters || call.began > first_end || !call.fits(state)) continue;
      is_placed_[i] = true;
      if (can_continue(call.left.value_or(state), is_open ? std::optional(state) : std::nullopt)) return true;
      is_placed_[i] = false;
    }
    return false;
  }

  std::vector<Call> calls_;
  std::vector<bool> is_placed_;
  std::set<std::tuple<std::vector<bool>, Uuid, std::optional<Uuid>>> tried_;
};

}  // namespace barnabas::controller::testing
