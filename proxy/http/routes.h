// The routes of the proxy's HTTP endpoint.
#pragma once

#include <functional>
#include <string>
#include <vector>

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
std::string proxy_metrics(const Proxy& proxy);

}  // namespace barnabas::proxy
