// What the function of an operation works with. Include only in .cc files.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "services/admin/cluster/access.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/rights.h"
#include "services/admin/json.h"

namespace barnabas::admin::operations {

using cluster::Outcome;
using cluster::Requester;
using protocol::ErrorCode;
using security::Operation;
using security::ResourceType;

// One attempt to answer an HTTP request, on a thread that may block. Keeps the first failure. From then on it
// sends nothing and returns empty responses, so that a function needs no check after each step, and changes
// nothing after a refusal or an invalid field.
class Job {
 public:
  static constexpr std::int32_t kAny = -1, kController = -2;  // in place of a broker's id

  Job(const Request& asked, const cluster::Access& reach);

  const Request& request;
  const cluster::Access access;
  Requester& requester;
  JsonFields body;  // its error is the job's failure, with status 400

  bool failed() const { return error_ || !body.error().empty(); }
  BackendError error() const;
  void fail(BackendError error);
  void refuse(std::string message) { fail({BackendError::Kind::kBadRequest, std::move(message)}); }
  void not_found(std::string message) { fail({BackendError::Kind::kNotFound, std::move(message)}); }
  // Fail unless the code of a response is 0, and return whether it is.
  bool check(std::int16_t code, const std::optional<std::string>& message = {});
  bool check(const TopicPartition& partition, std::int16_t code,
             const std::optional<std::string>& message = {});
  // The result of a function of services/admin/cluster.
  template <class T>
  T take(Outcome<T> outcome) {
    if (outcome) return std::move(*outcome);
    fail(std::move(outcome.error()));
    return {};
  }
  template <class T, class... Parameters, class... Arguments>
  T call(Outcome<T> (*function)(Requester&, Parameters...), Arguments&&... arguments) {
    return failed() ? T() : take(function(requester, std::forward<Arguments>(arguments)...));
  }

  // Fails unless the user has this right.
  void require(Operation operation, ResourceType type, std::string_view name);
  // For what is only left out of a list.
  bool sees(ResourceType type, std::string_view name) const;

  template <class Response, class Message>
  Response ask(std::int32_t broker, Message message, std::int16_t max_version = Requester::kNewest) {
    if (failed()) return {};
    if (broker == kController)
      return take(requester.to_controller<Response>(std::move(message), max_version).get());
    if (broker == kAny) return take(requester.to_any<Response>(std::move(message), max_version).get());
    return take(requester.to_node<Response>(broker, std::move(message), max_version).get());
  }
  // Asks several brokers at once. A broker that does not respond within `time` does not fail the job.
  template <class Response, class Message>
  std::map<std::int32_t, Outcome<Response>> ask_each(std::map<std::int32_t, Message> messages,
                                                     std::chrono::milliseconds time = std::chrono::hours(1)) {
    if (failed()) return {};
    Requester limited = requester.within(time);
    std::map<std::int32_t, cluster::Pending<Response>> pending;
    for (auto& [broker, message] : messages)
      pending.emplace(broker, limited.to_node<Response>(broker, std::move(message)));
    std::map<std::int32_t, Outcome<Response>> responses;
    for (auto& [broker, one] : pending) responses.emplace(broker, one.get());
    return responses;
  }
  // For requests with a timeout of their own, whose responses must arrive before the job's deadline.
  std::int32_t timeout_ms() const;

  // Call before the first change. Until then, a job is repeated while a leader or coordinator moves.
  void begin_change() { is_repeatable_ = is_repeatable_ && failed(); }
  bool is_repeatable() const { return is_repeatable_; }
  // Waits until `shows` is true for the kAny of each broker; see cluster::await_change.
  void await(const std::function<bool(Job&)>& shows);

  // A parameter of the path as a number; fails with 404 if it is none.
  std::int32_t number(std::string_view name);
  // A field of the body that must be present.
  std::int64_t required_integer(std::string_view name, std::int64_t min, std::int64_t max);
  bool is_dry_run() { return body.boolean("dry_run").value_or(false); }

 private:
  std::optional<cluster::Rights> rights_;  // none: the user may do everything
  std::optional<BackendError> error_;
  bool is_repeatable_ = true;
};

// Null for a negative value, which stands for "unknown" or "none" in Kafka's responses.
Json known_number(std::int64_t number);
Json known_time(std::int64_t ms_since_1970);

}  // namespace barnabas::admin::operations
