// What the routes under /barnabas/v1/proxy share.
#pragma once

#include <memory>

#include "network/http/router.h"
#include "proxy/proxy.h"

namespace barnabas::proxy {

// The proxy's own state is about all its clients, and no access rule covers it. So users cannot use this
// route.
void add_own(http::Router& router, http::Route route);
void audit_change(VirtualCluster& cluster, const http::Request& request);
// The cluster that the query names; null if there is none.
std::shared_ptr<VirtualCluster> find_cluster(const Proxy& proxy, const http::RequestPtr& request);

}  // namespace barnabas::proxy
