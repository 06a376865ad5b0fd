// Requests to a cluster, for code that waits for the responses.
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <limits>
#include <utility>

#include "client/admin/admin.h"
#include "common/result.h"
#include "services/admin/backend.h"

namespace barnabas::admin::cluster {

template <class T>
using Outcome = Result<T, BackendError>;
using Time = std::chrono::steady_clock::time_point;

BackendError backend_error_of(const client::Error& error);

// A response that is on its way.
template <class Response>
class Pending {
 public:
  Pending(std::future<Result<Response, client::Error>> response, Time deadline)
      : response_(std::move(response)), deadline_(deadline) {}

  // Waits for the response, at most until the requester's deadline. Called once.
  Outcome<Response> get() {
    // The sender's own timeout says more, and so comes first.
    constexpr std::chrono::milliseconds kGrace(50);
    if (response_.wait_until(deadline_ + kGrace) != std::future_status::ready)
      return unexpected(backend_error_of({client::Error::Kind::kTimedOut, "no response"}));
    auto response = response_.get();
    if (!response) return unexpected(backend_error_of(response.error()));
    if constexpr (std::is_void_v<Response>)
      return {};
    else
      return std::move(*response);
  }

 private:
  std::future<Result<Response, client::Error>> response_;
  Time deadline_;
};

// Sends the Kafka requests that one task needs; they share a deadline. The responses do not wait for each
// other, so send all requests before the first get(). For one thread, which may block.
class Requester {
 public:
  static constexpr std::int16_t kNewest = std::numeric_limits<std::int16_t>::max();

  // The senders outlive the requester. The time counts from now.
  Requester(client::Sender& sender, std::chrono::milliseconds time, client::Sender* unfiltered = nullptr)
      : sender_(&sender),
        unfiltered_(unfiltered),
        timeout_(std::chrono::steady_clock::now() + time),
        deadline_(timeout_) {}

  // A copy that waits at most for `time`. Its requests keep their timeout, because that closes the
  // connection, which other tasks share.
  Requester within(std::chrono::milliseconds time) const;
  // A copy that passes no filters of a proxy, which would hide the topics that store groups and transactions.
  Requester unfiltered() const;
  // A copy whose to_any() asks this broker.
  Requester at(std::int32_t broker) const;

  template <class Response, class Request>
  Pending<Response> to_any(Request request, std::int16_t max_version = kNewest) {
    return send<Response>(any_, std::move(request), max_version);
  }
  template <class Response, class Request>
  Pending<Response> to_node(std::int32_t id, Request request, std::int16_t max_version = kNewest) {
    return send<Response>({client::Target::Kind::kNode, id}, std::move(request), max_version);
  }
  template <class Response, class Request>
  Pending<Response> to_controller(Request request, std::int16_t max_version = kNewest) {
    return send<Response>({client::Target::Kind::kController}, std::move(request), max_version);
  }

  // Calls `start` with a client::Admin, which sends each request once, and with a callback.
  template <class T, class Start>
  Pending<T> begin(Start start) {
    std::promise<Result<T, client::Error>> promise;
    Pending<T> pending(promise.get_future(), deadline_);
    start(client::Admin(*sender_, {.total = time_left(), .attempt = time_left()}, any_),
          client::Callback<T>([promise = std::move(promise)](Result<T, client::Error> outcome) mutable {
            promise.set_value(std::move(outcome));
          }));
    return pending;
  }

  client::Sender& sender() const { return *sender_; }
  // The time until the requests time out, at least 1 ms.
  std::chrono::milliseconds time_left() const;
  // Sleeps before the next look at something that changes soon. Returns false at the deadline.
  bool pause();

 private:
  template <class Response, class Request>
  Pending<Response> send(client::Target target, Request request, std::int16_t max_version) {
    return begin<Response>([&](const client::Admin&, client::Callback<Response> done) {
      sender_->send(target, client::make_call<Response>(std::move(request),
                                                        {.timeout = time_left(), .max_version = max_version},
                                                        std::move(done)));
    });
  }

  client::Sender* sender_;
  client::Sender* unfiltered_;  // null: the same
  const Time timeout_;
  Time deadline_;
  client::Target any_;
  std::chrono::milliseconds pause_{1};
};

}  // namespace barnabas::admin::cluster
