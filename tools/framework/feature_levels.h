// The levels of a cluster's features, and the releases of Kafka that have them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace barnabas::tools {

inline constexpr std::string_view kMetadataVersion = "metadata.version";
inline constexpr std::string_view kLatestRelease = "4.4-IV2";

// "4.3-IV0" for a level of metadata.version; "UNKNOWN 99" for others.
std::string release_of_level(std::int16_t level);
// The level of metadata.version of "4.3", "4.3.1" or "4.3-IV0". Throws Failure if there is no such release.
std::int16_t level_of_release(std::string_view release);
// The other features with their levels in a cluster with this level of metadata.version.
std::vector<std::pair<std::string_view, std::int16_t>> feature_levels(std::int16_t metadata_version);

}  // namespace barnabas::tools
