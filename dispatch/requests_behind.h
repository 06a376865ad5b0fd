// Lets a handler take further requests of the same API, because handling several together is cheaper.
#pragma once

#include <optional>
#include <utility>

#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/wire/reader.h"

namespace barnabas::dispatch {

// The requests that have arrived on a connection after the one being handled. Valid during the handler's
// call.
class RequestsBehind {
 public:
  struct Next {
    SharedBytes frame;
    protocol::Reader body;
    RawReply reply;
  };
  virtual ~RequestsBehind() = default;
  // Returns the next request if it has arrived and has the API and version of the one being handled. The
  // caller must answer it, and must handle it after the earlier ones.
  virtual std::optional<Next> take() = 0;
};

// A request and its pending reply; `frame` keeps the bytes that the request refers to.
template <class Request, class Response>
struct Call {
  SharedBytes frame;
  Request request;
  Reply<Response> reply;
};

// Takes and decodes the next request after the one of `context`. Nullopt if there is none, or if it is
// malformed: the connection then closes after the earlier requests are answered.
template <class Request, class Response>
std::optional<Call<Request, Response>> take_behind(const RequestContext& context) {
  if (context.behind == nullptr) return std::nullopt;
  auto next = context.behind->take();
  if (!next) return std::nullopt;
  Request request;
  if (!request.decode(next->body, context.api_version) || next->body.failed()) {
    next->reply.close_malformed();
    return std::nullopt;
  }
  next->reply.trace_request(request);
  return Call<Request, Response>{std::move(next->frame), std::move(request),
                                 Reply<Response>(std::move(next->reply))};
}

}  // namespace barnabas::dispatch
