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
#include "client/cluster.h"
#include "network/io_threads.h"
#include "tools/admin/settings.h"
#include "tools/framework/failure.h"
#include "tools/framework/stop_signal.h"

namespace barnabas::tools {

using client::Coordinator;
using client::kControllerEndpoints;
using client::Target;

inline constexpr Target kAnyNode{Target::Kind::kAny};
inline constexpr Target kController{Target::Kind::kController};
inline Target node(std::int32_t id) {
  return {Target::Kind::kNode, id};
}

// The exception of Kafka's clients for this error.
Failure failure_of(const client::Error& error);

// Single-threaded. Requests are repeated until a server answers or default.api.timeout.ms has passed, so that
// a tool can wait for a broker that starts. After a stop signal it waits only until stop_is_overdue(), and
// then calls stop(). `call` is always the name of the method of Kafka's admin client, which appears in its
// errors.
class AdminClient {
 public:
  explicit AdminClient(AdminSettings settings);
  ~AdminClient() { stop(); }
  AdminClient(const AdminClient&) = delete;

  // Calls `begin` with a client::Admin and a callback, and returns what that gets. Throws Failure.
  template <class T, class Begin>
  T wait(std::string_view call, Begin begin) {
    Result<T, client::Error> outcome =
        await<T>([&](client::Callback<T> done) { begin(admin(), std::move(done)); });
    if (!outcome) fail(call, outcome.error());
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
  }

  // Returns the response, which may contain error codes other than those of a cluster that is busy with
  // itself. Throws Failure.
  template <class Response, class Request>
  Response ask(std::string_view call, const client::Destination& to, const Request& request,
               std::int16_t max_version = client::kNewestVersion) {
    return wait<Response>(call, [&](const client::Admin& admin, client::Callback<Response> done) {
      admin.ask<Response>(to, request, std::move(done), max_version);
    });
  }

  // Calls `begin` with a callback, and returns what that gets.
  template <class T, class Begin>
  Result<T, client::Error> await(Begin begin) {
    // A promise for each type of response would be slow to compile.
    const auto outcome = std::make_shared<std::optional<Result<T, client::Error>>>();
    std::promise<void> promise;
    std::future<void> arrival = promise.get_future();
    begin([outcome, promise = std::move(promise)](Result<T, client::Error> got) mutable {
      outcome->emplace(std::move(got));
      promise.set_value();
    });
    wait_for(std::move(arrival));
    return std::move(**outcome);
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
  void wait_for(std::future<void> arrival);

  AdminSettings settings_;
  network::IoThreads threads_{{.threads = 1, .blocking_threads = 1, .name = "admin"}};
  std::atomic<bool> has_nodes_ = false;  // a server has answered
  // One of the two is null.
  std::unique_ptr<client::Cluster> cluster_;
  std::unique_ptr<client::Controllers> controllers_;
  client::ClusterNodes nodes_;
};

}  // namespace barnabas::tools
