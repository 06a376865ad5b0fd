// The routes that hold writes and switch a cluster.
#pragma once

#include "common/encoding/json.h"
#include "network/http/router.h"
#include "proxy/proxy.h"

namespace barnabas::proxy {

// Where the cluster leads and whether its writes are held; null if it takes no part in switches.
json::Value switch_state_json(const VirtualCluster& cluster);
// `proxy` outlives the router.
void add_switch_routes(http::Router& router, Proxy& proxy);

}  // namespace barnabas::proxy
