// The interface through which requests reach the nodes of a cluster.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "client/call.h"

namespace barnabas::client {

struct Target {
  enum class Kind : std::uint8_t { kAny, kNode, kController };
  Kind kind = Kind::kAny;
  std::int32_t node = -1;  // with kNode
};

// Any thread may call. Each callback runs exactly once and must not block. The requests of one thread to one
// node arrive in their order.
class Sender {
 public:
  virtual ~Sender() = default;
  virtual void send(Target target, std::unique_ptr<Call> call) = 0;
  // Calls back after `delay`; with kStopped if the sender has stopped by then.
  virtual void after(std::chrono::milliseconds delay, Callback<void> done) = 0;

  template <class Response, class Request>
  void send_to_any(Request request, RequestOptions options, Callback<Response> done) {
    send({Target::Kind::kAny}, make_call<Response>(std::move(request), options, std::move(done)));
  }
  template <class Response, class Request>
  void send_to_node(std::int32_t id, Request request, RequestOptions options, Callback<Response> done) {
    send({Target::Kind::kNode, id}, make_call<Response>(std::move(request), options, std::move(done)));
  }
};

}  // namespace barnabas::client
