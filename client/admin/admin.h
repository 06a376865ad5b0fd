// Requests that find their node, and are repeated while the cluster is busy with itself.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "client/backoff.h"
#include "client/metadata.h"
#include "client/sender.h"
#include "common/topic_partition.h"
#include "protocol/error_code.h"

namespace barnabas::client {

inline constexpr std::int16_t kNewestVersion = std::numeric_limits<std::int16_t>::max();

// The broker that coordinates a group, or the transactions of a transactional id. Copies remember together
// which broker that is, until a request to it has to be repeated.
struct Coordinator {
  enum class Kind : std::int8_t { kGroup = 0, kTransaction = 1 };
  std::string key;
  Kind kind = Kind::kGroup;
  std::shared_ptr<std::atomic<std::int32_t>> node = std::make_shared<std::atomic<std::int32_t>>(-1);

  // A group whose coordinator is known.
  static Coordinator at(std::int32_t broker, std::string group) {
    return {std::move(group), Kind::kGroup, std::make_shared<std::atomic<std::int32_t>>(broker)};
  }
};
using Destination = std::variant<Target, Coordinator>;

inline constexpr Target kAnyNode{Target::Kind::kAny};
inline constexpr Target kController{Target::Kind::kController};
inline Target node(std::int32_t id) {
  return {Target::Kind::kNode, id};
}
// The node that was asked last; -1 if that is not known.
std::int32_t node_of(const Destination& destination);

// The outcome for each partition of a request.
template <class T>
using ByPartition = std::map<TopicPartition, Result<T, Error>>;

class Admin;

// An operation with its arguments, which has not begun. The files beside this one have a function for each
// operation. Admin::run() begins it, and a Requester waits for it.
template <class T>
struct AdminCall {
  using Value = T;
  std::string_view name;  // of the method in Kafka's admin client, for the errors of tools
  std::move_only_function<void(const Admin&, Callback<T>)> begin;
};

// True for the errors of a cluster that changes its controller or its coordinators.
bool is_busy(protocol::ErrorCode code);

// Names in comments are those of Kafka's admin client.
struct RetryPolicy {
  std::chrono::milliseconds total{60'000};    // default.api.timeout.ms: for all attempts together
  std::chrono::milliseconds attempt{30'000};  // request.timeout.ms
  Backoff backoff{std::chrono::milliseconds(100), std::chrono::milliseconds(1000)};  // retry.backoff.*
  // Asked on any thread before each repetition. Empty: a request is sent once.
  std::function<bool()> goes_on = {};
  // The error codes in a response that make another attempt worthwhile.
  bool (*passes)(protocol::ErrorCode) = is_busy;
};

// A value that any thread may use and copy. Nothing blocks; callbacks run as those of the sender, which must
// outlive the calls but not the requests.
class Admin {
 public:
  // Requests for any node go to `any`.
  Admin(Sender& sender, RetryPolicy retry_policy, Target any = {})
      : sender_(&sender), retry_policy_(std::move(retry_policy)), any_(any) {}

  // `done` gets the last response, whose error codes are for the caller. A request without a response is
  // repeated, too, although the server may have handled it.
  template <class Response, class Request>
  void ask(Destination to, Request request, Callback<Response> done,
           std::int16_t max_version = kNewestVersion) const {
    const auto last = std::make_shared<Response>();
    auto make = [request = std::move(request), last, passes = retry_policy_.passes](RequestOptions options,
                                                                                    Callback<bool> answered) {
      return make_call<Response>(
          request, options,
          [last, passes, answered = std::move(answered)](Result<Response, Error> got) mutable {
            if (!got) return answered(unexpected(std::move(got.error())));
            *last = std::move(*got);
            bool again = false;
            const auto visit = [&](std::int16_t code) { again |= passes(protocol::error_from_wire(code)); };
            if constexpr (requires { last->for_each_error(visit); }) last->for_each_error(visit);
            answered(again);
          });
    };
    repeat(std::move(to), max_version, std::move(make),
           [last, done = std::move(done)](Result<void, Error> ended) mutable {
             if (!ended) return done(unexpected(std::move(ended.error())));
             done(std::move(*last));
           });
  }

  // The same, but `done` gets what `read` makes of the response: a Result<T, Error>.
  template <class Response, class T, class Request, class Read>
  void ask_for(Destination to, Request request, Read read, Callback<T> done,
               std::int16_t max_version = kNewestVersion) const {
    ask<Response>(
        std::move(to), std::move(request),
        [read = std::move(read), done = std::move(done)](Result<Response, Error> response) mutable {
          if (!response) return done(unexpected(std::move(response.error())));
          done(read(*response));
        },
        max_version);
  }

  template <class T>
  void run(AdminCall<T> call, std::type_identity_t<Callback<T>> done) const {
    call.begin(*this, std::move(done));
  }

  // For requests that tell the server how long it may take: its response must arrive in time.
  std::int32_t server_timeout_ms() const;

 private:
  class Attempts;
  // Makes one attempt, whose callback gets whether the response calls for another one.
  using MakeCall = std::move_only_function<std::unique_ptr<Call>(RequestOptions, Callback<bool>)>;

  void repeat(Destination to, std::int16_t max_version, MakeCall make, Callback<void> done) const;

  Sender* sender_;
  RetryPolicy retry_policy_;
  Target any_;
};

// An operation of one request. `read` makes a Result<T, Error> of the response.
template <class Response, class Request, class Read>
auto admin_call(std::string_view name, Destination to, Request request, Read read,
                std::int16_t max_version = kNewestVersion) {
  using T = typename std::invoke_result_t<Read&, Response&>::value_type;
  return AdminCall<T>{name, [to = std::move(to), request = std::move(request), read = std::move(read),
                             max_version](const Admin& admin, Callback<T> done) mutable {
                        if constexpr (requires { request.timeout_ms; })
                          request.timeout_ms = admin.server_timeout_ms();
                        admin.ask_for<Response>(std::move(to), std::move(request), std::move(read),
                                                std::move(done), max_version);
                      }};
}

// The same for a caller that reads the response itself, with its error codes.
template <class Response, class Request>
AdminCall<Response> admin_call(std::string_view name, Destination to, Request request) {
  return admin_call<Response>(
      name, std::move(to), std::move(request),
      [](Response& response) -> Result<Response, Error> { return std::move(response); });
}

// Asks again, also if the coordinator is known. A broker creates the coordinators' topic if it is missing.
AdminCall<Node> find_coordinator(const Coordinator& coordinator);

}  // namespace barnabas::client
