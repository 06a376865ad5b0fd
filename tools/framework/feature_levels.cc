#include "tools/framework/feature_levels.h"

#include <algorithm>
#include <span>

#include "common/strings/text.h"
#include "protocol/metadata_levels.h"
#include "tools/framework/failure.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

constexpr auto kReleases = std::span(protocol::kMetadataLevelNames);

struct FeatureSince {
  std::string_view name;
  std::int16_t level;
  std::int16_t metadata_version;  // the lowest with this level
};
constexpr FeatureSince kFeatures[] = {{"kraft.version", 1, 21},  {"transaction.version", 2, 24},
                                      {"group.version", 1, 22},  {"eligible.leader.replicas.version", 1, 26},
                                      {"share.version", 1, 28},  {"share.version", 2, 31},
                                      {"streams.version", 1, 29}};

}  // namespace

std::string release_of_level(std::int16_t level) {
  const int index = level - protocol::kFirstMetadataLevel;
  if (index < 0 || static_cast<std::size_t>(index) >= kReleases.size()) return concat("UNKNOWN ", level);
  return std::string(kReleases[static_cast<std::size_t>(index)]);
}

std::int16_t level_of_release(std::string_view release) {
  std::string_view wanted = release;
  const auto second_dot = wanted.find('.', std::min(wanted.find('.'), wanted.size() - 1) + 1);
  wanted = wanted.substr(0, second_dot);
  for (std::size_t i = kReleases.size(); i-- > 0;) {
    const std::string_view name = kReleases[i];
    if (name == wanted || name.substr(0, name.find('-')) == wanted)
      return static_cast<std::int16_t>(protocol::kFirstMetadataLevel + static_cast<int>(i));
  }
  throw illegal_argument("Unknown metadata.version '", release,
                         "'. Supported metadata.version are: ", joined(kReleases, ", "));
}

std::vector<std::pair<std::string_view, std::int16_t>> feature_levels(std::int16_t metadata_version) {
  std::vector<std::pair<std::string_view, std::int16_t>> out;
  for (const FeatureSince& feature : kFeatures) {
    if (out.empty() || out.back().first != feature.name) out.emplace_back(feature.name, 0);
    if (metadata_version >= feature.metadata_version) out.back().second = feature.level;
  }
  return out;
}

}  // namespace barnabas::tools
