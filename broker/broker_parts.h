// The parts of a broker that other folders use, by subject. Broker hands them out after its start.
#pragma once

#include <cstdint>
#include "controller/other_entries.h"

namespace barnabas {
class Clock;
}
namespace barnabas::controller {
class MetadataWriter;
}
namespace barnabas::groups {
class GroupCoordinator;
}
namespace barnabas::share {
class Persister;
}

namespace barnabas::security {
class Authorizer;
}

namespace barnabas::broker {

class LiveConfigs;
class MetadataCache;
class PartitionManager;
class TopicCreator;
class TopicTraffic;

// Copy these structs into callbacks. What they refer to is thread-safe and lives as long as the broker.

// Reads and changes of the cluster's metadata: topics, configurations, access control entries.
struct ClusterParts {
  std::int32_t node_id;
  const MetadataCache& metadata;
  const LiveConfigs& configs;
  controller::MetadataWriter& controller;
  const security::Authorizer* authorizer = nullptr;  // null: every user may do everything
  controller::OtherEntries other_entries = {};
};

// Reads and appends of records.
struct LogParts {
  const MetadataCache& metadata;
  const PartitionManager& partitions;
  TopicTraffic& traffic;
  const Clock& clock;
};

// Groups of all types, with their offsets.
struct GroupParts {
  std::int32_t node_id;
  const MetadataCache& metadata;
  const PartitionManager& partitions;
  groups::GroupCoordinator& groups;
  share::Persister& persister;
  TopicCreator& topic_creator;
};

}  // namespace barnabas::broker
