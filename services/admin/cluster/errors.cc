#include "services/admin/cluster/errors.h"

#include "common/strings/text.h"

namespace barnabas::services {
namespace cluster {
namespace {

using protocol::ErrorCode;

ClusterError::Kind kind_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kUnknownTopicOrPartition:  // retriable for a client with old metadata, but final for this
                                               // endpoint
    case ErrorCode::kUnknownTopicId:
      return ClusterError::Kind::kUnknownTopicOrPartition;
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kResourceNotFound:
      return ClusterError::Kind::kNotFound;
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
    case ErrorCode::kTransactionalIdAuthorizationFailed:
      return ClusterError::Kind::kUnauthorized;
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
      return ClusterError::Kind::kTooLarge;
    case ErrorCode::kUnknownServerError:
    case ErrorCode::kCorruptMessage:
    case ErrorCode::kKafkaStorageError:
      return ClusterError::Kind::kInternal;
    default:
      return protocol::is_retriable(code) ? ClusterError::Kind::kRetriable : ClusterError::Kind::kBadRequest;
  }
}

ClusterError error_of_client(const client::Error& error) {
  using Kind = ClusterError::Kind;
  if (error.kind == client::Error::Kind::kRefused) return cluster_error(error.code, error.message);
  if (error.kind == client::Error::Kind::kUnsupportedVersion)
    return {Kind::kUnsupported, concat("The brokers do not support this: ", error.message)};
  if (error.kind == client::Error::Kind::kMalformedResponse) return {Kind::kInternal, error.to_string()};
  return {Kind::kRetriable, concat("The cluster does not respond: ", error.to_string())};
}

}  // namespace

ClusterError cluster_error(ErrorCode code, std::string message) {
  if (message.empty()) message = protocol::error_message(code);
  if (code == ErrorCode::kTopicDeletionDisabled) message += " See delete.topic.enable.";
  ClusterError error(kind_of(code), std::move(message));
  error.kafka_code = protocol::wire(code);
  return error;
}

bool is_moving(const ClusterError& error) {
  return is(error, ErrorCode::kNotLeaderOrFollower) || is(error, ErrorCode::kOffsetNotAvailable) ||
         is(error, ErrorCode::kFencedLeaderEpoch) || is(error, ErrorCode::kUnknownLeaderEpoch) ||
         is(error, ErrorCode::kNotCoordinator) || is(error, ErrorCode::kCoordinatorLoadInProgress);
}

}  // namespace cluster

ClusterError::ClusterError(const client::Error& error) : ClusterError(cluster::error_of_client(error)) {}

http::Response response_of(const ClusterError& error) {
  switch (error.kind) {
    case ClusterError::Kind::kInvalid:
      return http::error_response(400, error.message);
    case ClusterError::Kind::kBadRequest:
      return http::error_response(400, 40002, error.message);
    case ClusterError::Kind::kUnauthorized:
      return http::error_response(403, 40301, error.message);
    case ClusterError::Kind::kUnknownTopicOrPartition:
      return http::error_response(404, 40403, "This server does not host this topic-partition.");
    case ClusterError::Kind::kNotFound:
      return http::error_response(404, 404, error.message);
    case ClusterError::Kind::kConflict:
      return http::error_response(409, 40901, error.message);
    case ClusterError::Kind::kRisky:
      return http::error_response(409, 40902, error.message);
    case ClusterError::Kind::kTooLarge:
      return http::error_response(413, 413, error.message);
    case ClusterError::Kind::kRetriable:
      return http::error_response(503, 50003, error.message);
    case ClusterError::Kind::kInternal:
      return http::error_response(500, 50002, error.message);
    case ClusterError::Kind::kUnsupported:
      return http::error_response(501, error.message);
  }
  return http::error_response(500, 50002, error.message);
}

}  // namespace barnabas::services
