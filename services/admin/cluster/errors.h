// Maps Kafka's error codes to those of the HTTP endpoint.
#pragma once

#include <expected>
#include <string>

#include "protocol/error_code.h"
#include "services/admin/model.h"

namespace barnabas::admin::cluster {

// With an empty message, uses Kafka's standard message for the code.
BackendError backend_error(protocol::ErrorCode code, std::string message = {});

inline std::unexpected<BackendError> refuse(protocol::ErrorCode code, std::string message = {}) {
  return std::unexpected(backend_error(code, std::move(message)));
}
// Of a response's error code and message.
inline std::unexpected<BackendError> refuse(std::int16_t code,
                                            const std::optional<std::string>& message = {}) {
  return refuse(protocol::error_from_wire(code), message.value_or(""));
}
inline bool is(const BackendError& error, protocol::ErrorCode code) {
  return error.kafka_code == protocol::wire(code);
}
// Whether a leader or coordinator has just moved, so that another attempt can succeed.
bool is_moving(const BackendError& error);
inline std::unexpected<BackendError> not_found(std::string message) {
  return std::unexpected(BackendError{BackendError::Kind::kNotFound, std::move(message)});
}

}  // namespace barnabas::admin::cluster
