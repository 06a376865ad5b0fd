// DeleteRecords (21): advances the log start offset (KIP-107).
#pragma once

#include "api/reply.h"
#include "api/request_context.h"
#include "broker/partition/partition_manager.h"
#include "protocol/messages/delete_records_request.h"
#include "protocol/messages/delete_records_response.h"

namespace barnabas::broker {

void handle_delete_records(const api::RequestContext& context, const PartitionManager& partitions,
                           Scheduler& scheduler, protocol::DeleteRecordsRequest&& request,
                           api::Reply<protocol::DeleteRecordsResponse> reply);

}  // namespace barnabas::broker
