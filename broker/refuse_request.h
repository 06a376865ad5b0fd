// Errors in responses, and responses that refuse a whole request.
#pragma once

#include <string>
#include <utility>

#include "dispatch/reply.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

// Sets the error of a response or of a part of it, with Kafka's standard message if there is a field for it.
template <class At>
void mark_refused(At& at, protocol::ErrorCode error) {
  at.error_code = protocol::wire(error);
  if constexpr (requires { at.error_message = std::string(); })
    at.error_message = std::string(protocol::error_message(error));
}

// Moves the error of a coordinator's result. An empty message leaves the field at its default.
template <class At, class From>
void take_error(At& at, From& from) {
  at.error_code = protocol::wire(from.error);
  if (!from.error_message.empty()) at.error_message = std::move(from.error_message);
}

template <class Response>
void refuse_request(dispatch::Reply<Response>& reply, protocol::ErrorCode error) {
  Response response;
  mark_refused(response, error);
  reply.send(response);
}

}  // namespace barnabas::broker
