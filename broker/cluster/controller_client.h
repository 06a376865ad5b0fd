// Requests to the active controller, repeated until it answers.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>
#include <type_traits>
#include <utility>

#include "broker/cluster/controller_location.h"
#include "broker/cluster/peers.h"
#include "client/servers.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

// Has one connection, whose requests the controller answers one after the other. As Kafka's brokers do, it
// sends a request again if the connection breaks or if another node has become the controller. Any thread may
// call. The location and the threads must outlive the last callback.
class ControllerClient {
 public:
  ControllerClient(network::IoThreads& threads, ControllerLocation& location, std::string_view purpose,
                   std::int32_t own_id)
      : threads_(threads),
        location_(location),
        servers_(threads, threads.shared_loop(0), Peers::options(purpose, own_id, location.security())) {}

  // `done` gets the response, or the last error after `timeout`, on an I/O thread.
  template <class Response, class Request>
  void ask(Request request, std::chrono::milliseconds timeout, client::Callback<Response> done,
           std::int16_t max_version = INT16_MAX) {
    auto question = std::make_shared<Question<Request, Response>>(
        std::move(request), std::chrono::steady_clock::now() + timeout, std::move(done));
    question->max_version = max_version;
    attempt(std::move(question));
  }
  void stop() { servers_.stop(); }

 private:
  static constexpr std::chrono::milliseconds kRetryDelay{20};  // controller.quorum.retry.backoff.ms

  template <class Request, class Response>
  struct Question {
    Question(Request asked, std::chrono::steady_clock::time_point until, client::Callback<Response> answer)
        : request(std::move(asked)), deadline(until), done(std::move(answer)) {}
    const Request request;
    const std::chrono::steady_clock::time_point deadline;
    client::Callback<Response> done;
    std::int16_t max_version = 0;
    client::Error last{client::Error::Kind::kCannotConnect, "there is no active controller"};
  };

  template <class Response>
  static bool is_refusal(const Response& response) {
    bool refused = false;
    const auto visit = [&](std::int16_t code) {
      refused |= protocol::error_from_wire(code) == protocol::ErrorCode::kNotController;
    };
    if constexpr (requires { response.for_each_error(visit); }) response.for_each_error(visit);
    return refused;
  }

  template <class Request, class Response>
  void attempt(std::shared_ptr<Question<Request, Response>> question) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(question->deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) return question->done(unexpected(question->last));
    const ControllerLocation::Leader leader = location_.leader();
    const auto& address = leader.address;
    if (!address || !leader.is_confirmed) return again(std::move(question));
    servers_.send<Response>(*address, Request(question->request),
                            {.timeout = left, .max_version = question->max_version},
                            [this, question, at = *address](Result<Response, client::Error> response) {
                              answered(question, at, std::move(response));
                            });
  }
  template <class Request, class Response>
  void answered(const std::shared_ptr<Question<Request, Response>>& question, const client::Address& from,
                Result<Response, client::Error> response) {
    using Kind = client::Error::Kind;
    if (response && !is_refusal(*response)) return question->done(std::move(response));
    if (!response) {
      const Kind kind = response.error().kind;
      // The controller may learn this broker's password later.
      const bool may_pass = kind == Kind::kCannotConnect || kind == Kind::kDisconnected ||
                            kind == Kind::kTimedOut || kind == Kind::kNotAuthenticated;
      if (!may_pass) return question->done(std::move(response));
      question->last = std::move(response.error());
    }
    location_.lost(from);
    again(question);
  }
  template <class Request, class Response>
  void again(std::shared_ptr<Question<Request, Response>> question) {
    threads_.after(kRetryDelay, [this, question = std::move(question)] { attempt(question); });
  }

  network::IoThreads& threads_;
  ControllerLocation& location_;
  client::Servers servers_;
};

}  // namespace barnabas::broker
