// The routes of the admin API.
#pragma once

#include <functional>

#include "services/http.h"

namespace barnabas::services {

class Service;

// Answers a request from one cluster.
using Serve = std::function<void(Service&, RequestPtr, Responder)>;
// Makes a handler, which chooses the cluster for each request.
using Bind = std::function<Handler(Serve)>;
// Always this one, which outlives the handlers.
Bind bound_to(Service& service);

// The rows below /v3 and /barnabas/v1: clusters, brokers, topics, groups, records.
void add_resource_routes(Router& router, const Bind& bind);
void add_readiness_route(Router& router, const Bind& bind);  // /readyz
// /livez, /readyz/in-sync, /v1/status/ready, /metrics, and "/", which links to the parts of the API.
void add_own_routes(Router& router, Service& service);

// For a port of its own: the metrics at the paths of Prometheus' JMX exporter, for everybody.
Router make_exporter(Service& service);

// All of these except the exporter, Redpanda's routes, /openapi.json, /console/, and the routes of `more`.
Router make_api(Service& service, const Router& more = {});

struct RedpandaPort {
  bool has_all_routes = false;  // otherwise only Redpanda's, health and metrics
  bool needs_no_token = false;  // for Redpanda's routes
};
// For the port of Redpanda's admin API: the routes of make_api() in `api`, and those for users and
// properties.
Router make_redpanda_api(Service& service, const Router& api, RedpandaPort port);

}  // namespace barnabas::services
