// What the routes under /barnabas/v1/proxy share.
#pragma once

#include <memory>

#include "proxy/proxy.h"
#include "services/route_row.h"

namespace barnabas::proxy {

// The proxy's own state is about all its clients, and no access rule covers it. So users cannot use this
// route.
void add_own(http::Router& router, http::Route route);
using OwnRow = services::RouteRow<http::Handler, services::TokenOnly>;
void add_own(http::Router& router, const OwnRow& row);
void audit_change(VirtualCluster& cluster, const http::Request& request);
inline constexpr http::QueryParameter kClusterQuery{"cluster", "string",
                                                    "Name of the cluster; default: default."};
// The cluster that the query names; null if there is none.
std::shared_ptr<VirtualCluster> find_cluster(const Proxy& proxy, const http::RequestPtr& request);

}  // namespace barnabas::proxy
