// The field OfflineReplicas of Metadata and DescribeTopicPartitions.
#pragma once

#include <cstdint>
#include <vector>

#include "controller/image/metadata_image.h"

namespace barnabas::broker {

// The replicas whose broker is not active, or whose directory is offline or lost (KIP-858). A damaged replica
// reports its directory as lost until it is repaired.
std::vector<std::int32_t> offline_replicas(const controller::MetadataImage& image,
                                           const controller::PartitionImage& partition);

}  // namespace barnabas::broker
