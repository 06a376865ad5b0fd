// The routes of the proxy's HTTP endpoint.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/encoding/json.h"
#include "common/monitoring/packed_text.h"
#include "common/result.h"
#include "network/http/router.h"
#include "proxy/proxy.h"

namespace barnabas::proxy {

// Reads the settings again; returns what has changed, or the errors.
using Reload = std::function<Result<std::vector<std::string>, std::string>()>;

// /livez, /readyz, /metrics, /openapi.json, the clusters and connections under /barnabas/v1/proxy, and the
// resources of the clusters under /v3.
// `proxy` has started and outlives the router.
http::Router make_proxy_api(Proxy& proxy, Reload reload);

// All metrics in Prometheus' text format.
PackedText proxy_metrics(const Proxy& proxy);

// Adds the routes that a broker has below /v3 and /barnabas/v1. `cluster_id` in a path is the id of a cluster
// or the name of a virtual cluster. If several virtual clusters have the same upstream, the id means the
// first one, and the list of clusters refers to the others by name. `proxy` outlives the router.
void add_proxy_resources(http::Router& router, const Proxy& proxy);

// Where the cluster leads and whether its writes are held; null if it takes no part in switches.
json::Value switch_state_json(const VirtualCluster& cluster);
// `proxy` outlives the router.
void add_switch_routes(http::Router& router, Proxy& proxy);

}  // namespace barnabas::proxy
