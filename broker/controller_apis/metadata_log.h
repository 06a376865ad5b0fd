// The metadata log for the nodes that follow it.
// Fetch (1) and FetchSnapshot (59) of __cluster_metadata; KIP-595, 630.
#pragma once

#include "broker/controller_apis/node_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/fetch_snapshot_request.h"
#include "protocol/messages/fetch_snapshot_response.h"

namespace barnabas::broker {

void handle_metadata_fetch(const dispatch::RequestContext& context, const NodeService& service,
                           protocol::FetchRequest&& request, dispatch::Reply<protocol::FetchResponse> reply);
void handle_fetch_snapshot(const dispatch::RequestContext& context, const NodeService& service,
                           protocol::FetchSnapshotRequest&& request,
                           dispatch::Reply<protocol::FetchSnapshotResponse> reply);

}  // namespace barnabas::broker
