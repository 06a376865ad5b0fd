// AlterPartition: changes of in-sync replicas that leaders propose.
#pragma once

#include <cstdint>
#include <vector>

#include "controller/image/metadata_image.h"
#include "controller/managers/decision.h"
#include "controller/managers/settings.h"
#include "controller/managers/sick_brokers.h"
#include "controller/node_commands.h"

namespace barnabas::controller {

// Computes metadata records from an image; has no state of its own.
class InSyncManager {
 public:
  explicit InSyncManager(const ControllerSettings& settings, SickBrokers* sick = nullptr)
      : settings_(settings), sick_(sick) {}

  // One result for each partition, in order. `leader` is the broker that asks.
  Decision<std::vector<AlteredPartition>> alter(const MetadataImage& image, std::int32_t leader,
                                                const std::vector<AlterPartition>& partitions) const;

 private:
  AlteredPartition alter_one(const MetadataImage& image, std::int32_t leader, const AlterPartition& wanted,
                             MetadataRecords& records) const;

  const ControllerSettings& settings_;
  SickBrokers* sick_;
};

}  // namespace barnabas::controller
