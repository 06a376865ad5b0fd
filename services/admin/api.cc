#include "services/admin/api.h"

#include "services/admin/openapi.h"
#include "services/admin/row.h"
#include "services/console/routes.h"

namespace barnabas::admin {
namespace {

void add_rows(Router& router, const Rows& rows, const Bind& bind) {
  for (const Row& row : rows) {
    Route route = route_of(row);
    route.handler = bind(std::bind_front(serve, std::cref(row)));
    router.add(std::move(route));
  }
}

}  // namespace

Bind bound_to(Service& service) {
  return [&service](Serve own) -> Handler { return std::bind_front(std::move(own), std::ref(service)); };
}

void add_resource_routes(Router& router, const Bind& bind) {
  add_rows(router, all_rows(), bind);
}

Router make_api(Service& service, const Router& more) {
  Router router = more;
  console::add_routes(router);
  add_resource_routes(router, bound_to(service));
  add_readiness_route(router, bound_to(service));
  add_own_routes(router, service);
  add_rows(router, redpanda_rows(), bound_to(service));
  add_openapi_route(router);
  return router;
}

}  // namespace barnabas::admin
