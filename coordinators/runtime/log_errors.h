// Maps errors of the coordinator's log to the errors that clients get.
#pragma once

#include "protocol/error_code.h"

namespace barnabas::coordinators {

// Clients do not know the coordinator's partition, so its errors become coordinator errors. Kafka's mapping.
inline protocol::ErrorCode coordinator_error(protocol::ErrorCode log_error) {
  using enum protocol::ErrorCode;
  switch (log_error) {
    case kNetworkException:
      // From the transaction coordinator. Clients retry after this error without looking up the coordinator
      // again.
      return kCoordinatorLoadInProgress;
    case kUnknownTopicOrPartition:
    case kNotEnoughReplicas:
    case kNotEnoughReplicasAfterAppend:
    case kRequestTimedOut:
      return kCoordinatorNotAvailable;
    case kNotLeaderOrFollower:
    case kFencedLeaderEpoch:
    case kKafkaStorageError:
      return kNotCoordinator;
    case kMessageTooLarge:
    case kRecordListTooLarge:
    case kInvalidFetchSize:
      return kUnknownServerError;
    default:  // all other codes stay unchanged
      return log_error;
  }
}

}  // namespace barnabas::coordinators
