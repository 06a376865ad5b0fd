// Configuration of topics and brokers.
#pragma once

#include <map>
#include <vector>

#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

using Configs = std::map<ConfigResource, std::vector<ConfigEntry>>;
enum class MissingTopics : std::uint8_t { kFail, kHaveNoConfigs };

// Has an entry for each resource, with synonyms.
Outcome<Configs> describe_configs(Requester& requester, const std::vector<ConfigResource>& resources,
                                  MissingTopics missing);
Outcome<std::vector<ConfigEntry>> configs_of(Requester& requester, const ConfigResource& resource);
// Returns when the brokers show the changes.
Outcome<void> alter_configs(Requester& requester, const ConfigResource& resource,
                            const std::vector<ConfigChange>& changes, bool validate_only);
// Whether the resource has this value itself, or has none of its own if the change deletes it.
bool shows(const ConfigResource& resource, const std::vector<ConfigEntry>& entries,
           const ConfigChange& change);

}  // namespace barnabas::services::cluster
