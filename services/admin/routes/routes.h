// The routes by subject; each function adds its own. The backend must outlive the router.
#pragma once

#include "services/admin/backend.h"
#include "services/admin/router.h"

namespace barnabas::admin {

void add_entry_point_route(Router& router);                   // "/"
void add_cluster_routes(Router& router, Backend& backend);    // clusters, brokers
void add_topic_routes(Router& router, Backend& backend);      // topics
void add_partition_routes(Router& router, Backend& backend);  // partitions, offsets, replicas, reassignments
void add_config_routes(Router& router, Backend& backend);     // of topics, brokers and the cluster
void add_acl_routes(Router& router, Backend& backend);        // access control entries
void add_group_routes(Router& router, Backend& backend);      // consumer groups, members, lags
void add_share_group_routes(Router& router, Backend& backend);    // share groups, members, offsets
void add_streams_group_routes(Router& router, Backend& backend);  // streams groups, members, tasks, lags
void add_produce_routes(Router& router, Backend& backend);        // records in
void add_record_routes(Router& router, Backend& backend);         // records out
void add_operation_routes(Router& router, Backend& backend);      // see services/admin/operations
void add_tail_route(Router& router, Backend& backend);            // records as they arrive
void add_wait_routes(Router& router, Backend& backend);           // see services/admin/waits
void add_health_routes(Router& router, BrokerBackend& backend);   // livez, readyz, metrics

}  // namespace barnabas::admin
