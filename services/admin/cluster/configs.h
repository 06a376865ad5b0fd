// Configuration of topics and brokers.
#pragma once

#include <vector>

#include "services/admin/cluster/requester.h"

namespace barnabas::admin::cluster {

Outcome<std::vector<ResourceConfigs>> describe_configs(Requester& requester,
                                                       std::vector<ConfigResource> resources);
Outcome<Done> alter_configs(Requester& requester, const ConfigResource& resource,
                            const std::vector<ConfigChange>& changes, bool validate_only);
// Whether the resource has this value itself, or has none of its own if the change deletes it.
bool shows(const ResourceConfigs& configs, const ConfigChange& change);

}  // namespace barnabas::admin::cluster
