#include "common/metrics.h"
#include "services/admin/api.h"
#include "services/admin/routes/call.h"
#include "services/admin/routes/routes.h"

namespace barnabas::admin {
namespace {

void get_readiness(BrokerBackend& backend, RequestPtr request, Responder responder) {
  auto topics = request->query_values("topic");
  auto groups = request->query_values("group");
  Call call{std::move(request), std::move(responder), backend};
  backend.readiness(std::move(topics), std::move(groups),
                    then<Readiness>(std::move(call), [](Call asked, const Readiness& readiness) {
                      asked.send(readiness.ready ? 200 : 503,
                                 {{"ready", readiness.ready}, {"reason", readiness.reason}});
                    }));
}

void get_status(BrokerBackend& backend, RequestPtr request, Responder responder) {
  Call call{std::move(request), std::move(responder), backend};
  backend.readiness({}, {}, then<Readiness>(std::move(call), [](Call asked, const Readiness& readiness) {
                      asked.send(readiness.ready ? 200 : 503,
                                 {{"status", readiness.ready ? "ready" : "booting"}});
                    }));
}

void get_metrics(BrokerBackend& backend, RequestPtr request, Responder responder) {
  Call call{std::move(request), std::move(responder), backend};
  backend.metrics(then<std::string>(std::move(call), [](Call asked, std::string text) {
    asked.responder.send(
        {.status = 200, .body = std::move(text), .content_type = std::string(MetricsWriter::kContentType)});
  }));
}

}  // namespace

void add_readiness_route(Router& router, BrokerBackend& backend) {
  router.add(
      {.method = "GET",
       .path = "/readyz",
       .operation_id = "getReadiness",
       .summary = "200 when clients can be served, 503 with the reason before that.",
       .handler =
           [&backend](RequestPtr request, Responder responder) {
             get_readiness(backend, std::move(request), std::move(responder));
           },
       .query = {{"topic", "string", "Also: this topic exists and has leaders.", false, true},
                 {"group", "string", "Also: the coordinator of this group has loaded it.", false, true}},
       .response_schema = "Readiness"});
}

void add_health_routes(Router& router, BrokerBackend& backend) {
  router.add({.method = "GET",
              .path = "/livez",
              .operation_id = "getLiveness",
              .summary = "200 as long as the process responds.",
              .handler = [](RequestPtr,
                            Responder responder) { responder.send(json_response(200, {{"alive", true}})); },
              .response_schema = "Liveness",
              .ignores_unknown_query = true});
  add_readiness_route(router, backend);
  router.add({.method = "GET",
              .path = "/v1/status/ready",
              .operation_id = "getStatus",
              .summary = "As /readyz, for health checks that were written for Redpanda.",
              .handler =
                  [&backend](RequestPtr request, Responder responder) {
                    get_status(backend, std::move(request), std::move(responder));
                  },
              .response_schema = "Status"});
  router.add({.method = "GET",
              .path = "/metrics",
              .operation_id = "getMetrics",
              .summary = "All metrics in Prometheus' text format.",
              .handler =
                  [&backend](RequestPtr request, Responder responder) {
                    get_metrics(backend, std::move(request), std::move(responder));
                  },
              .content_type = MetricsWriter::kContentType,
              .ignores_unknown_query = true});
}

}  // namespace barnabas::admin
