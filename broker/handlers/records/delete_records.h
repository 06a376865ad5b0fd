// DeleteRecords (21): advances the log start offset (KIP-107).
#pragma once

#include "broker/partition/partition_manager.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/delete_records_request.h"
#include "protocol/messages/delete_records_response.h"

namespace barnabas::broker {

void handle_delete_records(const dispatch::RequestContext& context, const PartitionManager& partitions,
                           Scheduler& scheduler, protocol::DeleteRecordsRequest&& request,
                           dispatch::Reply<protocol::DeleteRecordsResponse> reply);

}  // namespace barnabas::broker
