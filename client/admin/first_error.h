// The error of a response that has one for each of its parts.
#pragma once

#include <cstdint>

#include "client/error.h"
#include "common/result.h"

namespace barnabas::client {

// OPERATION_NOT_ATTEMPTED only follows from another error, and so counts last.
template <class Response>
Result<void, Error> first_error(const Response& response) {
  std::int16_t first = 0;
  response.for_each_error([&first](std::int16_t code) {
    if (first == 0 || (code != 0 && first == protocol::wire(protocol::ErrorCode::kOperationNotAttempted)))
      first = code;
  });
  if (first != 0) return refusal(first);
  return {};
}

}  // namespace barnabas::client
