// Responses that refuse a whole request.
#pragma once

#include <string>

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

template <class Response>
void refuse_request(dispatch::Reply<Response>& reply, protocol::ErrorCode error) {
  Response response;
  mark_refused(response, error);
  reply.send(response);
}

}  // namespace barnabas::broker
