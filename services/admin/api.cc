#include "services/admin/api.h"

#include "services/admin/openapi.h"
#include "services/admin/routes/routes.h"
#include "services/console/routes.h"

namespace barnabas::admin {

void add_resource_routes(Router& router, Backend& backend) {
  add_cluster_routes(router, backend);
  add_topic_routes(router, backend);
  add_partition_routes(router, backend);
  add_config_routes(router, backend);
  add_acl_routes(router, backend);
  add_group_routes(router, backend);
  add_share_group_routes(router, backend);
  add_streams_group_routes(router, backend);
  add_produce_routes(router, backend);
  add_record_routes(router, backend);
  add_operation_routes(router, backend);
  add_tail_route(router, backend);
  add_wait_routes(router, backend);
}

Router make_api(BrokerBackend& backend, const Router& more) {
  Router router = more;
  add_entry_point_route(router);
  console::add_routes(router);
  add_resource_routes(router, backend);
  add_health_routes(router, backend);
  add_openapi_route(router);
  return router;
}

}  // namespace barnabas::admin
