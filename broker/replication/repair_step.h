// The rules for a damaged replica, without I/O.
#pragma once

#include <cstdint>

#include "controller/image/topic_image.h"

namespace barnabas::broker {

// A replica yields by telling the controller that its directory is lost (KIP-858). It then leaves the
// in-sync replicas and cannot be elected, also under Apache Kafka's controller.
enum class RepairStep : std::uint8_t {
  kWait,
  kYield,
  kReclaim,  // name the real directory again: the partition may need this replica as its leader
  kPatch,    // get the damaged records from the other replicas
  kCut,      // remove the damage and what follows it, to copy it from the leader
  kGiveUp,   // no other replica has the damaged records
  kFinish,   // the copy is complete, or there is nothing to copy from any more
};

struct DamagedReplica {
  std::int32_t broker = -1;
  bool can_yield = true;  // false below metadata.version 3.7-IV2
  bool is_cut = false;
  bool has_caught_up = false;  // with a leader, since it was cut
  bool is_only_copy =
      false;  // it leads, and has heard from all followers that they end before the damage does
  // An unclean election is possible, and the intact leader has been away only briefly.
  bool risks_unclean_election = false;
  bool can_patch = true;  // see LogRepair::can_patch and ReplicaPatch::needs_cut
  bool lacks_only_oldest = false;
  std::int32_t source = -1;  // a replica that has records which this one lacks
};

RepairStep next_repair_step(const controller::PartitionImage& partition, const DamagedReplica& replica);

}  // namespace barnabas::broker
