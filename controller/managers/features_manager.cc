#include "controller/managers/features_manager.h"

#include <optional>

#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/managers/cluster_view.h"
#include "controller/node_notes.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

constexpr std::string_view kKraftVersion = "kraft.version";
// Levels of metadata.version that added metadata. A downgrade below one of them could lose it.
constexpr std::int16_t kRecordLevels[] = {6, 7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33};

ApiError invalid_update(const FeatureUpdate& update, std::string_view why) {
  return {ErrorCode::kInvalidUpdateVersion,
          concat("Invalid update version ", update.level, " for feature ", update.name, ". ", why)};
}

std::string unsupported(const MetadataImage& image, const FeatureUpdate& update) {
  const auto reason = [&](std::string_view kind, std::int32_t id,
                          const FeatureRanges& ranges) -> std::string {
    const auto found = ranges.find(update.name);
    if (found == ranges.end()) return concat(kind, " ", id, " does not support this feature.");
    if (update.level == 0 && update.name != kMetadataVersionFeature) return {};
    if (found->second.contains(update.level)) return {};
    return concat(kind, " ", id, " only supports versions ", found->second.min, "-", found->second.max);
  };
  const KnownFeature* known = known_feature(update.name);
  if (known == nullptr) return "The controller does not support this feature.";
  for (const auto& [id, broker] : image.brokers()) {
    if (std::string why = reason("Broker", id, broker->features); !why.empty()) return why;
  }
  for (const auto& [id, controller] : image.controllers()) {
    if (was_removed(image, id, controller->incarnation_id)) continue;
    if (std::string why = reason("Controller", id, controller->features); !why.empty()) return why;
  }
  const VersionRange own = known->range;
  if (!own.contains(update.level))
    return concat("The active controller only supports versions ", own.min, "-", own.max);
  return {};
}

bool loses_records(std::int16_t from, std::int16_t to) {
  for (const std::int16_t level : kRecordLevels) {
    if (to < level && level <= from) return true;
  }
  return false;
}

ApiError check_metadata_version(const FeatureUpdate& update, std::int16_t current) {
  if (update.level >= current || !loses_records(current, update.level)) return {};
  if (update.type == FeatureUpgrade::kUnsafeDowngrade) {
    return invalid_update(update, "Unsafe metadata downgrade is not supported in this version.");
  }
  return invalid_update(
      update, "Refusing to perform the requested downgrade because it might delete metadata information.");
}

// Kafka's only dependency between features: records of eligible replicas need a metadata.version. The other
// features can be raised at every metadata.version.
ApiError check_dependencies(const MetadataImage& image, const UpdateFeaturesCommand& command,
                            const FeatureUpdate& update) {
  constexpr std::int16_t kLevelOfElrRecords = 23;
  if (update.name != kElrFeature || update.level < 1) return {};
  std::int16_t metadata_version = image.metadata_version();
  for (const FeatureUpdate& other : command.updates) {
    if (other.name == kMetadataVersionFeature) metadata_version = other.level;
  }
  if (metadata_version >= kLevelOfElrRecords) return {};
  return invalid_update(update, concat(update.name, " cannot have the level ", update.level,
                                       " before metadata.version reaches level ", kLevelOfElrRecords));
}

ApiError check(const MetadataImage& image, const UpdateFeaturesCommand& command,
               const FeatureUpdate& update) {
  const std::int16_t current =
      update.name == kKraftVersion ? image.kraft_version() : image.feature(update.name);
  if (update.type == FeatureUpgrade::kUnknown) {
    return invalid_update(update, "The upgrade type is unknown.");
  }
  if (update.level < 0) return invalid_update(update, "The level of a feature cannot be negative.");
  if (std::string why = unsupported(image, update); !why.empty()) return invalid_update(update, why);
  if (update.level < current && update.type == FeatureUpgrade::kUpgrade) {
    return invalid_update(
        update,
        "Can't downgrade the version of this feature without setting the upgrade type to either "
        "safe or unsafe downgrade.");
  }
  if (update.level > current && update.type != FeatureUpgrade::kUpgrade) {
    return invalid_update(update, "Can't downgrade to a newer version.");
  }
  if (update.name == kKraftVersion && update.level < current) {
    return invalid_update(update, "Can't downgrade the version of this feature.");
  }
  if (update.name == kMetadataVersionFeature) {
    if (ApiError error = check_metadata_version(update, current); !error.ok()) return error;
  }
  return check_dependencies(image, command, update);
}

}  // namespace

Decision<ApiResult<std::vector<NamedResult>>> FeatureManager::update(
    const MetadataImage& image, const UpdateFeaturesCommand& command) const {
  Decision<ApiResult<std::vector<NamedResult>>> decision;
  std::vector<NamedResult> results;
  for (const FeatureUpdate& update : command.updates) {
    if (ApiError error = check(image, command, update); !error.ok()) {
      decision.records.clear();
      decision.kraft_version = std::nullopt;
      decision.reply = unexpected(std::move(error));
      return decision;
    }
    results.emplace_back(update.name, ApiError());
    if (update.name == kKraftVersion) {
      if (update.level == image.kraft_version()) continue;
      decision.kraft_version = update.level;
      // Raises the metadata offset, which clients use as the epoch of finalized features.
      decision.records.emplace_back(protocol::NoOpRecord());
      continue;
    }
    if (image.feature(update.name) == update.level) continue;
    protocol::FeatureLevelRecord record;
    record.name = update.name;
    record.feature_level = update.level;
    decision.records.emplace_back(record);
    // As in Kafka, whose controllers compute eligible leader replicas with the cluster-wide value.
    const ConfigResource cluster(ConfigResourceType::kBroker, "");
    if (update.name == kElrFeature && update.level > 0 && !image.config(cluster, kMinIsr))
      decision.records.emplace_back(cluster_min_isr_record(settings_.default_min_isr));
  }
  if (command.validate_only) {
    decision.records.clear();
    decision.kraft_version = std::nullopt;
  }
  decision.reply = std::move(results);
  return decision;
}

}  // namespace barnabas::controller
