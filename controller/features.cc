#include "controller/features.h"

#include <algorithm>
#include <iterator>

#include "common/strings/text.h"
#include "protocol/metadata_levels.h"

namespace barnabas::controller {

namespace {

constexpr KnownFeature kFeatures[] = {
    {"eligible.leader.replicas.version", {0, 1}, 1},
    {"group.version", {0, 1}, 1},
    {"kraft.version", {0, 1}, 0},  // stored in control records, never in a FeatureLevel record
    {"metadata.version", {kMinMetadataVersion, kMaxMetadataVersion}, kFormatMetadataVersion},
    {"share.version", {0, 2}, 1},
    {"streams.version", {0, 1}, 1},
    {"transaction.version", {0, 2}, 2},
};

static_assert(kMinMetadataVersion == protocol::kFirstMetadataLevel &&
              kMaxMetadataVersion - kMinMetadataVersion < std::ssize(protocol::kMetadataLevelNames));

protocol::FeatureLevelRecord level_record(std::string_view name, std::int16_t level) {
  protocol::FeatureLevelRecord record;
  record.name = std::string(name);
  record.feature_level = level;
  return record;
}

}  // namespace

const KnownFeature* known_feature(std::string_view name) {
  const auto found = std::find_if(std::begin(kFeatures), std::end(kFeatures),
                                  [&](const KnownFeature& feature) { return feature.name == name; });
  return found == std::end(kFeatures) ? nullptr : found;
}

FeatureRanges supported_features() {
  FeatureRanges ranges;
  for (const KnownFeature& feature : kFeatures) ranges.emplace(feature.name, feature.range);
  return ranges;
}

std::string metadata_version_name(std::int16_t level) {
  const auto at = static_cast<std::size_t>(level - kMinMetadataVersion);
  if (level < kMinMetadataVersion || at >= std::size(protocol::kMetadataLevelNames)) return concat(level);
  return std::string(protocol::kMetadataLevelNames[at]);
}

MetadataRecords format_features() {
  MetadataRecords records;
  records.push_back(level_record(kMetadataVersionFeature, kFormatMetadataVersion));
  for (const KnownFeature& feature : kFeatures) {
    if (feature.format_level > 0 && feature.name != kMetadataVersionFeature) {
      records.push_back(level_record(feature.name, feature.format_level));
    }
  }
  return records;
}

std::string unsupported_reason(const FeatureLevels& finalized) {
  for (const auto& [name, level] : finalized) {
    const KnownFeature* feature = known_feature(name);
    if (!feature) {
      return concat(
          "The cluster has the feature ", name, " at level ", level,
          ", which this version of Barnabas does not support. Downgrade it with kafka-features first.");
    }
    if (feature->range.contains(level)) continue;
    return concat("The cluster's ", name, " is ", level, ", and this version of Barnabas reads ",
                  feature->range.min, " to ", feature->range.max,
                  ". A newer version has upgraded the cluster; use a version that supports this level.");
  }
  return {};
}

}  // namespace barnabas::controller
