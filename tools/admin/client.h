// Lets a tool wait for the answers of client::Admin.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "client/admin/admin.h"
#include "client/admin/controllers.h"
#include "client/admin/requester.h"
#include "client/cluster.h"
#include "network/io_threads.h"
#include "tools/admin/settings.h"
#include "tools/framework/failure.h"
#include "tools/framework/stop_signal.h"

namespace barnabas::tools {

using client::Coordinator;
using client::kAnyNode;
using client::kController;
using client::node;
using client::Target;

// The exception of Kafka's clients for this error.
Failure failure_of(const client::Error& error);
// Throws that exception.
template <class T>
T value_of(Result<T, client::Error> outcome) {
  if (!outcome) throw failure_of(outcome.error());
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}
// The partitions with an error.
template <class T>
std::map<TopicPartition, Failure> failures_in(const client::ByPartition<T>& outcomes) {
  std::map<TopicPartition, Failure> errors;
  for (const auto& [partition, outcome] : outcomes)
    if (!outcome) errors.emplace(partition, failure_of(outcome.error()));
  return errors;
}

// Single-threaded. Requests are repeated until a server answers or default.api.timeout.ms has passed, so that
// a tool can wait for a broker that starts. After a stop signal it waits only until stop_is_overdue(), and
// then calls stop().
class AdminClient {
 public:
  explicit AdminClient(AdminSettings settings);
  ~AdminClient() { stop(); }
  AdminClient(const AdminClient&) = delete;

  // Throws Failure.
  template <class T>
  T call(client::AdminCall<T> wanted) {
    return value_of(attempt(std::move(wanted)));
  }
  // The same, but returns the error with which a server refuses.
  template <class T>
  Result<T, client::Error> attempt(client::AdminCall<T> wanted) {
    const std::string_view name = wanted.name;
    auto outcome =
        await<T>([&](client::Callback<T> done) { admin().run(std::move(wanted), std::move(done)); });
    if (!outcome && outcome.error().kind != client::Error::Kind::kRefused) fail(name, outcome.error());
    return outcome;
  }

  // Tells whether nodes() lists the broker.
  bool is_live(std::int32_t broker);
  // As attempt(), for a request to one broker. Returns nothing if the broker is fenced, or once it is.
  template <class T>
  std::optional<Result<T, client::Error>> attempt_if_live(std::int32_t broker, client::AdminCall<T> wanted) {
    if (uses_controllers()) return attempt(std::move(wanted));
    if (!is_live(broker)) return std::nullopt;
    const std::string_view name = wanted.name;
    client::Pending<T> pending(
        [&](client::Callback<T> done) { admin().run(std::move(wanted), std::move(done)); });
    if (!wait_while_live(broker, pending.arrival())) return std::nullopt;
    auto outcome = pending.get();
    if (!outcome && outcome.error().kind != client::Error::Kind::kRefused) fail(name, outcome.error());
    return outcome;
  }

  // As call(), for a function that gets a client::Admin and a callback. `name` is as in client::AdminCall.
  template <class T, class Begin>
  T wait(std::string_view name, Begin begin) {
    return call(client::AdminCall<T>{name, std::move(begin)});
  }

  // Calls `begin` with a callback, and returns what that gets.
  template <class T, class Begin>
  Result<T, client::Error> await(Begin begin) {
    client::Pending<T> pending(std::move(begin));
    wait_for(pending.arrival());
    return pending.get();
  }

  // Throws the Failure for an error of this client.
  [[noreturn]] void fail(std::string_view call, const client::Error& error) const;

  // For requests without waiting. Their callbacks run on another thread, for all requests the same.
  client::Sender& sender() const;
  // Outstanding and later requests fail at once.
  void stop();

  // The nodes and the id of the cluster.
  const client::ClusterNodes& nodes();
  // Then the nodes are the controllers, and requests for any node go to the active one.
  bool uses_controllers() const { return settings_.of_controllers; }

  // Changes default.api.timeout.ms and request.timeout.ms for the next requests.
  void limit_time(std::chrono::milliseconds timeout);

 private:
  client::Admin admin() const;
  // Stops the client if a stop signal is overdue meanwhile.
  void wait_for(const std::future<void>& arrival);
  // Returns false if the broker is fenced first. Refreshes nodes() meanwhile.
  bool wait_while_live(std::int32_t broker, const std::future<void>& arrival);

  AdminSettings settings_;
  network::IoThreads threads_{{.threads = 1, .name = "admin"}};
  std::atomic<bool> has_nodes_ = false;  // a server has answered
  // One of the two is null.
  std::unique_ptr<client::Cluster> cluster_;
  std::unique_ptr<client::Controllers> controllers_;
  client::ClusterNodes nodes_;
};

}  // namespace barnabas::tools
