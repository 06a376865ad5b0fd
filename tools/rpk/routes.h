// The HTTP routes in the process of a command, so that both have the same rules.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/encoding/json.h"
#include "tools/admin/foreign_cluster.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {

using Query = std::vector<std::pair<std::string, std::string>>;

// The path has "-" in place of the cluster's id. `registry` may be empty.
ForeignCluster routes_of(const Call& call, client::RegistryTransport registry = nullptr);
// Empty if no registry is named, and none runs at the default address.
client::RegistryTransport registry_if_found(const Call& call);

// The parameters of a search for --where, --text, --since and --until. Empty without these options. Ages
// count back from `now_ms`. `decodes`: the search applies schemas.
Query selection_of(const Call& call, std::int64_t now_ms, bool decodes);
std::string with_query(const std::string& path, const Query& query);
// Ends the call unless the status is 200.
json::Value body_of(const http::Response& response);

}  // namespace barnabas::tools::rpk
