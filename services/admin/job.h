// What the function of a route works with. Include only in .cc files.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>

#include "common/strings/text.h"
#include "services/admin/call.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::services {

using protocol::ErrorCode;

// One attempt to answer an HTTP request, on a thread that may block. Keeps the first failure. From then on it
// sends nothing and returns empty values, so that a function needs no check after each step, and changes
// nothing after a refusal or an invalid field.
//
// The methods that decide the response return null, so that a route's function can return their result.
class Job : public Call {
 public:
  Job(const Call& call, Requester& own) : Call(call), requester(own), body(document()) {}

  Requester& requester;
  JsonFields body;  // its error is the job's failure, with status 400

  bool failed() const { return error_ || !body.error().empty(); }
  ClusterError error() const;
  Json fail(ClusterError error);
  Json refuse(std::string message) { return fail({ClusterError::Kind::kBadRequest, std::move(message)}); }
  Json bad_request(std::string message) { return fail({ClusterError::Kind::kInvalid, std::move(message)}); }
  Json not_found(std::string message) { return fail({ClusterError::Kind::kNotFound, std::move(message)}); }
  Json conflict(std::string message) { return fail({ClusterError::Kind::kConflict, std::move(message)}); }
  // The message names the partition.
  void fail_in(const TopicPartition& partition, ClusterError error);

  // Replace the JSON that the route's function returns, unless the job fails. `send` must not use the job.
  Json answer(Response response);
  Json answer_later(std::move_only_function<void(Responder)> send);
  std::move_only_function<void(Responder)> take_answer() { return std::move(answer_); }

  template <class T, class Error>
  T take(Result<T, Error> outcome) {
    if (!outcome) fail(std::move(outcome.error()));
    if constexpr (!std::is_void_v<T>) return outcome ? std::move(*outcome) : T();
  }
  // An operation of the admin client.
  template <class T>
  T ask(client::AdminCall<T> wanted) {
    return failed() ? T() : take(requester.call(std::move(wanted)));
  }
  // As Requester::call_each(). A broker that does not respond within `time` does not fail the job.
  template <class Items, class Make>
  auto ask_each(const Items& items, Make make, std::chrono::milliseconds time = std::chrono::hours(1)) {
    return requester.within(time).call_each(failed() ? Items() : items, make);
  }
  // A function of services/admin/cluster.
  template <class T, class... Parameters, class... Arguments>
  T call(Outcome<T> (*function)(Requester&, Parameters...), Arguments&&... arguments) {
    return failed() ? T() : take(function(requester, std::forward<Arguments>(arguments)...));
  }
  // Fails with the first error of a partition.
  template <class T>
  void check(const client::ByPartition<T>& outcomes) {
    for (const auto& [partition, outcome] : outcomes)
      if (!outcome) fail_in(partition, outcome.error());
  }

  // Fail unless the user has this right.
  void require(const Right& right, std::string_view name);
  void require(Operation operation, ResourceType type, std::string_view name) {
    require({operation, type}, name);
  }
  bool sees(ResourceType type, std::string_view name) const { return rights.sees(type, name); }

  // Fails at once, with the cause, if this node knows that no controller would answer.
  void require_controller();

  // Call before the first change. Until then, a job is repeated while a leader or coordinator moves.
  void begin_change() { is_repeatable_ = is_repeatable_ && failed(); }
  bool is_repeatable() const { return is_repeatable_; }
  // Waits until `shows` is true at each broker; see cluster::await_change.
  void await(const std::function<bool(Job&)>& shows,
             std::chrono::milliseconds timeout = std::chrono::seconds(2));

  // A parameter of the path as a number; fails with 404 if it is none.
  std::int32_t number(std::string_view name);
  // The item whose `key` is `wanted`; fails with 404 if there is none. `what` names it: "Consumer".
  template <class Item, class Wanted, class Key>
  Item find(const std::vector<Item>& items, const Wanted& wanted, Key key, std::string_view what) {
    const auto found = std::ranges::find(items, wanted, key);
    if (found != items.end()) return *found;
    not_found(concat(what, " ", wanted, " cannot be found."));
    return {};
  }
  // A field of the body that must be present.
  std::int64_t required_integer(std::string_view name, std::int64_t min, std::int64_t max);
  bool is_dry_run() { return body.boolean("dry_run").value_or(false); }

 private:
  std::optional<ClusterError> error_;
  std::move_only_function<void(Responder)> answer_;
  bool is_repeatable_ = true;
};

// Null for a negative value, which stands for "unknown" or "none" in Kafka's responses.
Json known_number(std::int64_t number);
Json known_time(std::int64_t ms_since_1970);

}  // namespace barnabas::services
