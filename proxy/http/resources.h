// The resources of the clusters behind the proxy in its HTTP endpoint.
#pragma once

#include "network/http/router.h"
#include "proxy/proxy.h"

namespace barnabas::proxy {

// Adds the routes that a broker has below /v3 and /barnabas/v1. `cluster_id` in a path is the id of a cluster
// or the name of a virtual cluster. If several virtual clusters have the same upstream, the id means the
// first one, and the list of clusters refers to the others by name. `proxy` outlives the router.
void add_proxy_resources(http::Router& router, const Proxy& proxy);

}  // namespace barnabas::proxy
