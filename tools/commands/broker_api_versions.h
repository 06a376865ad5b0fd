// The output that kafka-broker-api-versions and kafka-cluster share.
#pragma once

#include <vector>

#include "tools/admin/client.h"

namespace barnabas::tools {

// Prints the requests that each node supports, or why the node does not answer.
void print_api_versions(AdminClient& admin, const std::vector<client::Node>& nodes);

}  // namespace barnabas::tools
