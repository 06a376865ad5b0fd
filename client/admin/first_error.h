// Reads the errors in a response.
#pragma once

#include <cstdint>
#include <vector>

#include "client/error.h"
#include "common/result.h"

namespace barnabas::client {

// Of a response, or a part of one, with the field error_code and perhaps error_message.
template <class Part>
Result<void, Error> outcome_of(const Part& part) {
  if (part.error_code == 0) return {};
  if constexpr (requires { part.error_message; })
    return refusal(part.error_code, part.error_message);
  else
    return refusal(part.error_code);
}

// The same with a value for a part without an error.
template <class Part, class T>
Result<T, Error> outcome_of(const Part& part, T value) {
  if (auto fine = outcome_of(part); !fine) return unexpected(std::move(fine.error()));
  return value;
}

// Of a list of such parts.
template <class Part>
Result<void, Error> first_error_in(const std::vector<Part>& parts) {
  for (const Part& part : parts)
    if (part.error_code != 0) return outcome_of(part);
  return {};
}

// Without the message. OPERATION_NOT_ATTEMPTED only follows from another error, and so counts last.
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
