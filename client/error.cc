#include "client/error.h"

#include "common/strings/text.h"

namespace barnabas::client {

std::string_view name_of(Error::Kind kind) {
  switch (kind) {
    case Error::Kind::kCannotConnect:
      return "cannot connect";
    case Error::Kind::kDisconnected:
      return "disconnected";
    case Error::Kind::kTimedOut:
      return "timed out";
    case Error::Kind::kUnsupportedVersion:
      return "unsupported version";
    case Error::Kind::kMalformedResponse:
      return "malformed response";
    case Error::Kind::kNotAuthenticated:
      return "not authenticated";
    case Error::Kind::kStopped:
      return "stopped";
    case Error::Kind::kRefused:
      return "refused";
  }
  return "unknown error";
}

std::string Error::to_string() const {
  return concat(name_of(kind), ": ", message.empty() ? protocol::error_message(code) : message);
}

std::unexpected<Error> refusal(protocol::ErrorCode code, const std::optional<std::string>& message) {
  return unexpected(Error{Error::Kind::kRefused, message.value_or(""), code});
}

std::unexpected<Error> refusal(std::int16_t code, const std::optional<std::string>& message) {
  return refusal(protocol::error_from_wire(code), message);
}

}  // namespace barnabas::client
