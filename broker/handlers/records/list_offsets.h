// ListOffsets (2): finds offsets by timestamp or by a special timestamp: earliest, latest, maximum timestamp
// and those for tiered storage. Version 0 returns the start offsets of segments.
#pragma once

#include "broker/partition/partition_manager.h"
#include "common/clock.h"
#include "common/scheduler.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"

namespace barnabas::broker {

void handle_list_offsets(const dispatch::RequestContext& context, const PartitionManager& partitions,
                         const Clock& clock, protocol::ListOffsetsRequest&& request,
                         dispatch::Reply<protocol::ListOffsetsResponse> reply);

// The same, but on the pool for blocking work if the request searches by time, which reads files.
void dispatch_list_offsets(const dispatch::RequestContext& context, const PartitionManager& partitions,
                           const Clock& clock, Scheduler& pool, protocol::ListOffsetsRequest&& request,
                           dispatch::Reply<protocol::ListOffsetsResponse> reply);

}  // namespace barnabas::broker
