// The supported cluster features, and the levels that Barnabas writes and reads.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "controller/image/metadata_image.h"
#include "controller/record.h"

namespace barnabas::controller {

// The level of new clusters: 4.0-IV3, whose records every Kafka 4 release reads.
inline constexpr std::int16_t kFormatMetadataVersion = 25;
inline constexpr std::int16_t kMinMetadataVersion = 7;   // 3.3-IV3, the oldest level without ZooKeeper
inline constexpr std::int16_t kMaxMetadataVersion = 33;  // 4.4-IV2
// Levels that introduced metadata transactions, controller registrations and directory assignments.
inline constexpr std::int16_t kLevelMetadataTransactions = 14;
inline constexpr std::int16_t kLevelControllerRegistration = 15;
inline constexpr std::int16_t kLevelDirectoryAssignment = 17;
// From this level on, the host of an ACL can be a range of addresses.
inline constexpr std::int16_t kLevelAddressRanges = 32;
// From this level on, the registration of a controller can be removed.
inline constexpr std::int16_t kLevelControllerRemoval = 33;

// No feature of a cluster. A broker registers with the range from 0 to the min.insync.replicas of its
// settings file, because every controller stores such ranges, also Apache Kafka's. Such a broker also sends
// a ReplicaReport.
inline constexpr std::string_view kMinIsrOfBroker = "barnabas.min.insync.replicas";

struct KnownFeature {
  std::string_view name;
  VersionRange range;         // levels that Barnabas reads
  std::int16_t format_level;  // level in new clusters; 0: no record is written
};
// Null for an unknown name. Knows metadata.version and kraft.version, too.
const KnownFeature* known_feature(std::string_view name);
// The levels that this node can work with. It registers with them at other nodes.
FeatureRanges supported_features();

// "4.0-IV3" for 25. Returns the number for levels without a known name.
std::string metadata_version_name(std::int16_t level);

// FeatureLevel records of a new cluster. metadata.version comes first.
MetadataRecords format_features();

// Returns why Barnabas cannot use metadata with these finalized levels; empty if it can.
std::string unsupported_reason(const FeatureLevels& finalized);

}  // namespace barnabas::controller
