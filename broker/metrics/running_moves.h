// Finds the moves of replicas and their throttles in the metadata.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/topic_partition.h"
#include "controller/image/metadata_image.h"

namespace barnabas::broker {

struct RunningMoves {
  std::map<TopicPartition, std::vector<std::int32_t>> partitions;  // with the replicas that they gain
  // The topics with throttled replicas for which some broker has a rate. Empty while a partition moves.
  std::set<std::string> needlessly_throttled;
};
RunningMoves running_moves_in(const controller::MetadataImage& image);

}  // namespace barnabas::broker
