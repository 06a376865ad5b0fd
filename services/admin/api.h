// All routes of the endpoint over one backend.
#pragma once

#include "services/admin/router.h"

namespace barnabas::admin {

class Backend;
class BrokerBackend;

// The routes below /v3 and /barnabas/v1: clusters, brokers, topics, groups, records. The backend must outlive
// the router.
void add_resource_routes(Router& router, Backend& backend);

// /readyz. The backend must outlive the router.
void add_readiness_route(Router& router, BrokerBackend& backend);

// Confluent REST v3 under /v3, Barnabas's additions under /barnabas/v1, /livez, /readyz, /metrics,
// /openapi.json, /console/ and "/", which links to them. Also the routes of `more`. The backend must outlive
// the router.
Router make_api(BrokerBackend& backend, const Router& more = {});

}  // namespace barnabas::admin
