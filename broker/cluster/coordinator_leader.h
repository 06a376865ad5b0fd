// Finds the broker that coordinates a group, a transaction or a share partition.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "controller/image/metadata_image.h"
#include "coordinators/runtime/java_text.h"

namespace barnabas::broker {

// The leader of the partition of `topic` that stores `key`; nullopt if there is none.
inline std::optional<std::int32_t> coordinator_leader(const controller::MetadataImage& image,
                                                      std::string_view topic, std::string_view key) {
  const auto found = image.topic(topic);
  if (!found || found->partition_count() == 0) return std::nullopt;
  const auto* partition =
      found->partition(coordinators::coordinator_partition(key, found->partition_count()));
  if (partition == nullptr || !partition->has_leader()) return std::nullopt;
  return partition->leader;
}

}  // namespace barnabas::broker
