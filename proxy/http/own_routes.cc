#include "proxy/http/own_routes.h"

#include <string>
#include <utility>

namespace barnabas::proxy {

void add_own(http::Router& router, http::Route route) {
  route.handler = [own = std::move(route.handler)](http::RequestPtr request, http::Responder responder) {
    if (!request->user.empty())
      return responder.send(http::error_response(403, 40301, "This request needs the token of admin_token."));
    own(std::move(request), std::move(responder));
  };
  router.add(std::move(route));
}

void add_own(http::Router& router, const OwnRow& row) {
  add_own(router, row.route(row.run));
}

void audit_change(VirtualCluster& cluster, const http::Request& request) {
  const std::string query = request.query_without({"cluster"});
  cluster.filters()->audit().write({{}, request.address, std::string(kHttpPrincipal)},
                                   {.event = "change",
                                    .result = "passed",
                                    .resource = "proxy",
                                    .name = request.path,
                                    .detail = std::string_view(query).substr(query.empty() ? 0 : 1)});
}

std::shared_ptr<VirtualCluster> find_cluster(const Proxy& proxy, const http::RequestPtr& request) {
  const std::string name = request->query_value("cluster").value_or("default");
  for (const auto& cluster : proxy.clusters()) {
    if (cluster->settings().name == name) return cluster;
  }
  return nullptr;
}

}  // namespace barnabas::proxy
