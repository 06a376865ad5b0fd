// Who holds the connections that count against the limits.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "common/function_ref.h"

namespace barnabas::network {

// The connections of one application on one host and listener count together.
struct Holder {
  std::string listener, address;
  std::string family = {};    // see Introduction; empty before the first request
  bool is_essential = false;  // likewise

  auto operator<=>(const Holder&) const = default;
};

// One connection. The lock of its ConnectionLimits guards all but the atomic members.
struct Seat {
  enum class State : std::uint8_t { kSeated, kGuest, kDismissed };

  Holder holder;
  std::string client_id = {};
  State state = State::kGuest;
  std::function<void()> dismiss = {};     // has the connection closed soon
  std::list<Seat*>::iterator place = {};  // among those of its holder, while it is seated
  std::atomic<bool> is_stranger = false;  // a guest that has not introduced itself
  std::atomic<bool> awaits_answer = false;
  std::atomic<std::int64_t> active_at_ns = 0;
};

// The seats by holder, listener and address. Not thread-safe. A seat outlives its membership.
class ConnectionSeats {
 public:
  using Holding = std::pair<const Holder, std::list<Seat*>>;

  void add(Seat& seat);
  void remove(Seat& seat);

  std::int64_t count() const { return count_; }
  std::int64_t count_on(const std::string& listener) const;
  std::int64_t count_from(const std::string& address) const;
  std::int64_t count_of(const Holder& holder) const;
  // The holder with the most seats among the `wanted` ones; null if there is none.
  const Holding* largest(FunctionRef<bool(const Holding&)> wanted) const;

 private:
  struct LargerFirst {
    bool operator()(const Holding* one, const Holding* other) const;
  };

  std::int64_t count_ = 0;
  std::map<std::string, std::int64_t> by_listener_, by_address_;
  std::map<Holder, std::list<Seat*>> by_holder_;
  std::set<const Holding*, LargerFirst> ranking_;
};

}  // namespace barnabas::network
