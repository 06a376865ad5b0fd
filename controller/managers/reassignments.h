// Moves partitions to other brokers (KIP-455).
#pragma once

#include <vector>

#include "controller/commands.h"
#include "controller/image/metadata_image.h"
#include "controller/managers/assignment.h"
#include "controller/managers/decision.h"
#include "controller/managers/settings.h"

namespace barnabas::controller {

// Computes metadata records from an image; has no state of its own. Called on the controller's thread.
class ReassignmentManager {
 public:
  ReassignmentManager(const ControllerSettings& settings, IsCordoned is_cordoned)
      : settings_(settings), is_cordoned_(std::move(is_cordoned)) {}

  // The replies are in the order of the command.
  Decision<std::vector<ReassignedPartition>> alter(const MetadataImage& image,
                                                   const ReassignPartitionsCommand& command) const;

 private:
  ApiError alter_one(const MetadataImage& image, const ReassignPartition& wanted, bool may_change_factor,
                     MetadataRecords& records) const;

  const ControllerSettings& settings_;
  const IsCordoned is_cordoned_;
};

}  // namespace barnabas::controller
