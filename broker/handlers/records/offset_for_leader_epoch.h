// OffsetForLeaderEpoch (23): returns the end offset of a leader epoch, so that clients can detect truncation
// (KIP-320).
#pragma once

#include "broker/partition/partition_manager.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/offset_for_leader_epoch_request.h"
#include "protocol/messages/offset_for_leader_epoch_response.h"

namespace barnabas::broker {

void handle_offset_for_leader_epoch(const dispatch::RequestContext& context,
                                    const PartitionManager& partitions,
                                    protocol::OffsetForLeaderEpochRequest&& request,
                                    dispatch::Reply<protocol::OffsetForLeaderEpochResponse> reply);

}  // namespace barnabas::broker
