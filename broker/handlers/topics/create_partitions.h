// CreatePartitions (37): adds partitions to existing topics.
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/create_partitions_request.h"
#include "protocol/messages/create_partitions_response.h"

namespace barnabas::broker {

void handle_create_partitions(const dispatch::RequestContext& context, const AdminService& service,
                              protocol::CreatePartitionsRequest&& request,
                              dispatch::Reply<protocol::CreatePartitionsResponse> reply);

}  // namespace barnabas::broker
