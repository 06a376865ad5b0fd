// AlterPartitionReassignments (45) and ListPartitionReassignments (46): moves of partitions to other brokers
// (KIP-455).
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"

namespace barnabas::broker {

void handle_alter_partition_reassignments(
    const dispatch::RequestContext& context, const AdminService& service,
    protocol::AlterPartitionReassignmentsRequest&& request,
    dispatch::Reply<protocol::AlterPartitionReassignmentsResponse> reply);

// Lists the partitions whose reassignment is not complete.
void handle_list_partition_reassignments(const dispatch::RequestContext& context, const AdminService& service,
                                         protocol::ListPartitionReassignmentsRequest&& request,
                                         dispatch::Reply<protocol::ListPartitionReassignmentsResponse> reply);

}  // namespace barnabas::broker
