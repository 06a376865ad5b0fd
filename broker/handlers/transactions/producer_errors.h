// The error code for a fenced producer, by request version (KIP-588).
#pragma once

#include <cstdint>

#include "protocol/error_code.h"

namespace barnabas::broker {

// Returns PRODUCER_FENCED from `first_version` on and INVALID_PRODUCER_EPOCH for older versions, which do not
// know PRODUCER_FENCED. Returns all other errors unchanged.
constexpr protocol::ErrorCode error_for_producer(protocol::ErrorCode error, std::int16_t version,
                                                 std::int16_t first_version) {
  const bool unknown_to_it = error == protocol::ErrorCode::kProducerFenced && version < first_version;
  return unknown_to_it ? protocol::ErrorCode::kInvalidProducerEpoch : error;
}

}  // namespace barnabas::broker
