// DescribeCluster (60): brokers or, on a controller listener, controllers (KIP-700, KIP-919).
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"

namespace barnabas::broker {

void handle_describe_cluster(const dispatch::RequestContext& context, const AdminService& service,
                             protocol::DescribeClusterRequest&& request,
                             dispatch::Reply<protocol::DescribeClusterResponse> reply);

}  // namespace barnabas::broker
