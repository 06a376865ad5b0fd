// A client of a cluster that waits for each answer.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "client/cluster.h"
#include "client/retry.h"
#include "client/servers.h"
#include "network/io_threads.h"
#include "tools/admin/settings.h"
#include "tools/framework/stop_signal.h"

namespace barnabas::tools {

using client::Target;

inline constexpr Target kAnyNode{Target::Kind::kAny};
inline constexpr Target kController{Target::Kind::kController};
inline constexpr std::int8_t kControllerEndpoints = 2;  // in DescribeCluster
inline Target node(std::int32_t id) {
  return {Target::Kind::kNode, id};
}

// Single-threaded. Repeats a request until a server answers or default.api.timeout.ms has passed, so that a
// tool can wait for a broker that starts. After a stop signal it waits only until stop_is_overdue(), and then
// calls stop().
class AdminClient {
 public:
  explicit AdminClient(AdminSettings settings);
  ~AdminClient() { stop(); }
  AdminClient(const AdminClient&) = delete;

  // Returns the response, which may contain error codes other than those of a cluster that is busy with
  // itself. `call` is the name of the method of Kafka's admin client, which appears in its errors. `where` is
  // a Target, or a function that returns one and is called before each attempt. Throws Failure.
  template <class Response, class Where, class Request>
  Response ask(std::string_view call, const Where& where, const Request& request,
               std::int16_t max_version = std::numeric_limits<std::int16_t>::max()) {
    Attempts attempts = begin(call);
    for (;;) {
      std::promise<Result<Response, client::Error>> answer;
      send<Response>(
          target_of(where), request, {.timeout = attempts.timeout, .max_version = max_version},
          [&answer](Result<Response, client::Error> outcome) { answer.set_value(std::move(outcome)); });
      Result<Response, client::Error> outcome = await(answer.get_future());
      if (outcome && !is_busy(*outcome)) return std::move(*outcome);
      if (!prepare_next(attempts, outcome ? nullptr : &outcome.error())) {
        if (outcome) return std::move(*outcome);
        fail(attempts, outcome.error());
      }
    }
  }

  // Sends a request once, without waiting. `done` runs on another thread, for all requests the same.
  template <class Response, class Request>
  void start(Target target, Request request, std::chrono::milliseconds timeout,
             client::Callback<Response> done, std::int16_t max_version, bool no_response = false) {
    send<Response>(target, request,
                   {.timeout = timeout, .max_version = max_version, .no_response = no_response},
                   std::move(done));
  }

  // Waits for a result that the callback of a request sets.
  template <class Answer>
  Answer await(std::future<Answer> answer) {
    const auto began = std::chrono::steady_clock::now();
    while (answer.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready)
      if (stop_is_overdue(began)) stop();
    return answer.get();
  }

  // Outstanding and later requests fail at once.
  void stop();

  // The nodes and the id of the cluster.
  const client::ClusterNodes& nodes();
  // Then the nodes are the controllers, and requests for any node go to the active one.
  bool uses_controllers() const { return controllers_ != nullptr; }

  // Changes default.api.timeout.ms and request.timeout.ms for the next requests.
  void limit_time(std::chrono::milliseconds timeout);

 private:
  struct Attempts {
    std::string_view call;
    std::chrono::steady_clock::time_point deadline;
    std::chrono::milliseconds timeout;  // of the next attempt
    int count = 0;
  };

  template <class Response, class Request>
  void send(Target target, const Request& request, client::RequestOptions options,
            client::Callback<Response> done) {
    if (controllers_) {
      auto address = find_controller(target, options.timeout);
      if (!address) return done(unexpected(std::move(address.error())));
      return controllers_->send<Response>(std::move(*address), request, options, std::move(done));
    }
    if (target.kind == Target::Kind::kNode)
      cluster_->send_to_node<Response>(target.node, request, options, std::move(done));
    else if (target.kind == Target::Kind::kController)
      cluster_->send_to_controller<Response>(request, options, std::move(done));
    else
      cluster_->send_to_any<Response>(request, options, std::move(done));
  }

  template <class Where>
  static Target target_of(const Where& where) {
    if constexpr (std::is_invocable_v<const Where&>)
      return where();
    else
      return where;
  }

  template <class Response>
  static bool is_busy(const Response& response) {
    bool busy = false;
    const auto visit = [&busy](std::int16_t code) { busy |= is_busy_code(code); };
    if constexpr (requires { response.for_each_error(visit); }) response.for_each_error(visit);
    return busy;
  }
  // True for the errors of a cluster that changes its controller or its coordinators.
  static bool is_busy_code(std::int16_t code);

  // Asks one of the bootstrap controllers, and another one after an error. Updates nodes_.
  Result<client::Address, client::Error> find_controller(Target target, std::chrono::milliseconds timeout);

  Attempts begin(std::string_view call) const;
  // Waits before the next attempt. False if there is no time left or the error is final. `error` is null if a
  // server has answered.
  bool prepare_next(Attempts& attempts, const client::Error* error);
  [[noreturn]] void fail(const Attempts& attempts, const client::Error& error) const;

  AdminSettings settings_;
  network::IoThreads threads_{{.threads = 1, .blocking_threads = 1, .name = "admin"}};
  std::atomic<bool> has_nodes_ = false;  // a server has answered
  // One of the two is null. Controllers do not answer Metadata, which Cluster needs.
  std::unique_ptr<client::Cluster> cluster_;
  std::unique_ptr<client::Servers> controllers_;
  std::size_t bootstrap_turn_ = 0;
  client::ClusterNodes nodes_;
};

}  // namespace barnabas::tools
