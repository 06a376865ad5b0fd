// Requests to servers whose addresses the caller knows.
#pragma once

#include <memory>
#include <utility>

#include "client/metadata.h"
#include "client/options.h"
#include "client/server_pool.h"
#include "network/event_loop.h"
#include "network/io_threads.h"

namespace barnabas::client {

// Keeps one connection to each address and, unlike Cluster, sends no requests of its own. Any thread may
// call. Callbacks run exactly once, on the thread of `loop`, and not before the call returns unless the
// object is stopped; they must not block. A request is sent at most once.
class Servers {
 public:
  // `options.bootstrap_servers` is not used. `threads` outlives the object, and `loop` is one of its loops.
  Servers(network::IoThreads& threads, std::shared_ptr<network::EventLoop> loop, ClusterOptions options);
  ~Servers() { stop(); }
  Servers(const Servers&) = delete;

  template <class Response, class Request>
  void send(Address to, Request request, RequestOptions options, Callback<Response> done) {
    send(std::move(to), make_call<Response>(std::move(request), options, std::move(done)));
  }
  void send(Address to, std::unique_ptr<Call> call);

  // Gives up the requests to `to`, which end with kStopped, by closing the connection. On the loop's thread.
  void disconnect(const Address& to);

  // Completes all callbacks, with kStopped if there is no outcome yet, and closes all connections before it
  // returns. Later requests fail with kStopped, too. Not from an I/O thread. Idempotent.
  void stop();

 private:
  struct State;
  static void close_idle_later(const std::shared_ptr<State>& state);

  const std::shared_ptr<network::EventLoop> loop_;
  const std::shared_ptr<State> state_;
};

}  // namespace barnabas::client
