// AlterReplicaLogDirs (34): moves replicas to other log directories of this broker (KIP-113).
#pragma once

#include "broker/partition/partition_manager.h"
#include "broker/partition/replica_moves.h"
#include "common/scheduler.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_replica_log_dirs_request.h"
#include "protocol/messages/alter_replica_log_dirs_response.h"

namespace barnabas::broker {

// Shared by all threads. The referenced objects must outlive the requests.
struct ReplicaMoveService {
  const PartitionManager& partitions;
  storage::LogManager& logs;
  ReplicaMoves& moves;
  Scheduler& scheduler;
};

// Answers when the moves have begun; DescribeLogDirs shows their progress.
void handle_alter_replica_log_dirs(const dispatch::RequestContext& context, const ReplicaMoveService& service,
                                   protocol::AlterReplicaLogDirsRequest&& request,
                                   dispatch::Reply<protocol::AlterReplicaLogDirsResponse> reply);

}  // namespace barnabas::broker
