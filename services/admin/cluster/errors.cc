#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::ErrorCode;

BackendError::Kind kind_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kUnknownTopicOrPartition:  // retriable for a client with old metadata, but final for this
                                               // endpoint
    case ErrorCode::kUnknownTopicId:
      return BackendError::Kind::kUnknownTopicOrPartition;
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kResourceNotFound:
      return BackendError::Kind::kNotFound;
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
    case ErrorCode::kTransactionalIdAuthorizationFailed:
      return BackendError::Kind::kUnauthorized;
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
      return BackendError::Kind::kTooLarge;
    case ErrorCode::kUnknownServerError:
    case ErrorCode::kCorruptMessage:
    case ErrorCode::kKafkaStorageError:
      return BackendError::Kind::kInternal;
    default:
      return protocol::is_retriable(code) ? BackendError::Kind::kRetriable : BackendError::Kind::kBadRequest;
  }
}

}  // namespace

BackendError backend_error(ErrorCode code, std::string message) {
  if (message.empty()) message = protocol::error_message(code);
  return {kind_of(code), std::move(message), protocol::wire(code)};
}

bool is_moving(const BackendError& error) {
  return is(error, ErrorCode::kNotLeaderOrFollower) || is(error, ErrorCode::kOffsetNotAvailable) ||
         is(error, ErrorCode::kNotCoordinator) || is(error, ErrorCode::kCoordinatorLoadInProgress);
}

}  // namespace barnabas::admin::cluster
