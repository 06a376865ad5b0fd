// Maps Kafka's error codes to those of the HTTP endpoint.
#pragma once

#include <expected>
#include <string>

#include "network/http/message.h"
#include "protocol/error_code.h"
#include "services/admin/model.h"

namespace barnabas::services {

http::Response response_of(const ClusterError& error);

namespace cluster {

// With an empty message, uses Kafka's standard message for the code.
ClusterError cluster_error(protocol::ErrorCode code, std::string message = {});

inline std::unexpected<ClusterError> refuse(protocol::ErrorCode code, std::string message = {}) {
  return std::unexpected(cluster_error(code, std::move(message)));
}
// Of a response's error code and message.
inline std::unexpected<ClusterError> refuse(std::int16_t code,
                                            const std::optional<std::string>& message = {}) {
  return refuse(protocol::error_from_wire(code), message.value_or(""));
}
inline bool is(const ClusterError& error, protocol::ErrorCode code) {
  return error.kafka_code == protocol::wire(code);
}
// Whether a leader or coordinator has just moved, so that another attempt can succeed.
bool is_moving(const ClusterError& error);
inline std::unexpected<ClusterError> not_found(std::string message) {
  return std::unexpected(ClusterError{ClusterError::Kind::kNotFound, std::move(message)});
}

}  // namespace cluster
}  // namespace barnabas::services
