// Checks manual replica assignments and makes new partitions from assignments.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "controller/api_error.h"
#include "controller/image/metadata_image.h"
#include "controller/image/topic_image.h"
#include "controller/managers/cluster_view.h"
#include "controller/managers/placement.h"

namespace barnabas::controller {

// Whether all log directories of a broker are cordoned (KIP-1066).
using IsCordoned = std::function<bool(std::int32_t broker)>;

// Checks one partition's assignment as Kafka does. `replication_factor` is that of the previous partitions.
ApiError check_assignment(const MetadataImage& image, const std::vector<std::int32_t>& brokers,
                          std::optional<std::size_t> replication_factor, const IsCordoned& is_cordoned);

// Brokers that may get new replicas: all but those that are shutting down right now.
std::vector<UsableBroker> usable_brokers(const MetadataImage& image);

// Makes a new partition: all active replicas are in sync, and the first of them leads. nullopt if no replica
// is active.
std::optional<PartitionImage> new_partition(const ClusterView& view,
                                            const std::vector<std::int32_t>& replicas);

}  // namespace barnabas::controller
