// Waits for the operations of the admin client, on a thread that may block.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>

#include "client/admin/admin.h"

namespace barnabas::client {

using Time = std::chrono::steady_clock::time_point;

// The end of a call, for the thread that waits for it.
class Arrival {
 public:
  // `on_stall` may be empty; see Requester::tell_stalls().
  Arrival(Time deadline, std::function<void()> on_stall)
      : deadline_(deadline), on_stall_(std::move(on_stall)) {}

  std::promise<void> promise();  // call it once, first
  const std::future<void>& future() const { return future_; }
  bool wait() const;  // false at the deadline

 private:
  Time deadline_;
  std::function<void()> on_stall_;
  std::future<void> future_;
};

// An outcome that is on its way.
template <class T>
class Pending {
 public:
  // Calls `begin` with a Callback<T>.
  template <class Begin>
  explicit Pending(Begin begin, Time deadline = Time::max(), std::function<void()> on_stall = {})
      : arrival_(deadline, std::move(on_stall)) {
    // A promise for each type of outcome would be slow to compile.
    begin(Callback<T>([outcome = outcome_, promise = arrival_.promise()](Result<T, Error> got) mutable {
      outcome->emplace(std::move(got));
      promise.set_value();
    }));
  }

  const std::future<void>& arrival() const { return arrival_.future(); }
  // Waits, at most until the deadline. Call it once.
  Result<T, Error> get() {
    if (!arrival_.wait()) return unexpected(Error{Error::Kind::kTimedOut, "no response"});
    return std::move(**outcome_);
  }

 private:
  Arrival arrival_;
  std::shared_ptr<std::optional<Result<T, Error>>> outcome_ =
      std::make_shared<std::optional<Result<T, Error>>>();
};

// Runs the calls of one task, which share a deadline. Each request is sent once. For one thread.
class Requester {
 public:
  // The senders outlive the requester. The time counts from now.
  Requester(Sender& sender, std::chrono::milliseconds time, Sender* unfiltered = nullptr)
      : sender_(&sender),
        unfiltered_(unfiltered),
        timeout_(std::chrono::steady_clock::now() + time),
        deadline_(timeout_) {}

  // A copy that waits at most for `time`. Its requests keep their timeout, because that closes the
  // connection, which other tasks share.
  Requester within(std::chrono::milliseconds time) const;
  // A copy that passes no filters of a proxy, which would hide the topics that store groups and transactions.
  Requester unfiltered() const;
  // A copy that sends the requests for any node to this broker.
  Requester at(std::int32_t broker) const;
  // The thread calls `on_stall` again and again while it waits for longer than a healthy broker takes, or has
  // paused several times.
  void tell_stalls(std::function<void()> on_stall) { on_stall_ = std::move(on_stall); }

  template <class T>
  Result<T, Error> call(AdminCall<T> wanted) const {
    return start(std::move(wanted)).get();
  }
  // Calls do not wait for each other, so start all before the first get().
  template <class T>
  Pending<T> start(AdminCall<T> wanted) const {
    return begin<T>([&](Callback<T> done) { admin().run(std::move(wanted), std::move(done)); });
  }
  // Asks several brokers at once. `make` returns the call for one item, which is a broker's id, or a pair
  // that begins with one.
  template <class Items, class Make>
  auto call_each(const Items& items, Make make) const {
    using T = typename decltype(make(*items.begin()))::Value;
    std::map<std::int32_t, Pending<T>> pending;
    for (const auto& item : items) {
      if constexpr (requires { item.first; })
        pending.emplace(item.first, start(make(item)));
      else
        pending.emplace(item, start(make(item)));
    }
    std::map<std::int32_t, Result<T, Error>> outcomes;
    for (auto& [broker, one] : pending) outcomes.emplace(broker, one.get());
    return outcomes;
  }
  // For work outside the admin client: calls `function` with a Callback<T>.
  template <class T, class Function>
  Pending<T> begin(Function function) const {
    return Pending<T>(std::move(function), deadline_, on_stall_);
  }

  Sender& sender() const { return *sender_; }
  Admin admin() const;
  // The time until the requests time out, at least 1 ms.
  std::chrono::milliseconds time_left() const;
  // Sleeps before the next look at something that changes soon. Returns false at the deadline.
  bool pause();

 private:
  Sender* sender_;
  Sender* unfiltered_;  // null: the same
  const Time timeout_;
  Time deadline_;
  Target any_;
  std::function<void()> on_stall_;
  std::chrono::milliseconds pause_{1};
};

}  // namespace barnabas::client
