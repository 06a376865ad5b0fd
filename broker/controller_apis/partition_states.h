// What brokers report about partitions: in-sync replicas and log directories.
// AlterPartition (56), AssignReplicasToDirs (73); KIP-497, 704, 841, 858, 903.
#pragma once

#include "broker/controller_apis/node_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_partition_request.h"
#include "protocol/messages/alter_partition_response.h"
#include "protocol/messages/assign_replicas_to_dirs_request.h"
#include "protocol/messages/assign_replicas_to_dirs_response.h"

namespace barnabas::broker {

void handle_alter_partition(const dispatch::RequestContext& context, const NodeService& service,
                            protocol::AlterPartitionRequest&& request,
                            dispatch::Reply<protocol::AlterPartitionResponse> reply);
void handle_assign_replicas_to_dirs(const dispatch::RequestContext& context, const NodeService& service,
                                    protocol::AssignReplicasToDirsRequest&& request,
                                    dispatch::Reply<protocol::AssignReplicasToDirsResponse> reply);

}  // namespace barnabas::broker
