// Why a request has no response, or no result.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/result.h"
#include "protocol/error_code.h"

namespace barnabas::client {

struct Error {
  enum class Kind : std::uint8_t {
    kCannotConnect,       // the request was not sent
    kDisconnected,        // the server may have handled the request
    kTimedOut,            // as kDisconnected
    kUnsupportedVersion,  // no common version, or it lacks a field that is set; the request was not sent
    kMalformedResponse,   // the server has answered, but not in Kafka's format
    // The server has refused this client, or its certificate is not trusted. Another attempt would fail, too.
    kNotAuthenticated,
    kStopped,  // the owner of the connection or of the cluster closed it
    kRefused   // the response has an error code; a sender leaves those to its caller
  };
  Kind kind{};
  std::string message;                                    // of kRefused: may be empty
  protocol::ErrorCode code = protocol::ErrorCode::kNone;  // only of kRefused
  int attempts = 1;

  bool is_of_connection() const {
    return kind == Kind::kCannotConnect || kind == Kind::kDisconnected || kind == Kind::kTimedOut;
  }
  // Whether another attempt may succeed.
  bool may_pass() const {
    return is_of_connection() || (kind == Kind::kRefused && protocol::is_retriable(code));
  }
  std::string to_string() const;  // "timed out: 10.0.0.7:9092: no response to Fetch within 30000 ms"
};

std::unexpected<Error> refusal(protocol::ErrorCode code, const std::optional<std::string>& message = {});
std::unexpected<Error> refusal(std::int16_t code, const std::optional<std::string>& message = {});

std::string_view name_of(Error::Kind kind);  // "timed out"

}  // namespace barnabas::client
