// A replica whose files were found damaged since its node's start.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/topic_partition.h"

namespace barnabas::services::cluster {

struct DamagedReplica {
  // The numbers are those of broker::ReplicaDamage::State.
  enum class State : std::uint8_t {
    kWaiting,   // for a replica that has the records, or for free space
    kCopying,   // from that replica
    kRepaired,  // nothing was lost
    kLost,      // no replica had the damaged records
  };
  TopicPartition partition;
  State state = State::kWaiting;
  // The damaged records, both included. Neither if no record is affected; no last one if it is unknown.
  std::optional<std::int64_t> first_offset = {}, last_offset = {};
  std::string cause = {};  // without a period
};

}  // namespace barnabas::services::cluster
