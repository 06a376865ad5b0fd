// Produce (0): appends record batches to the partitions that this broker leads.
#pragma once

#include "broker/produce/produce_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::broker {

// acks=0 has no response, so a failure closes the connection. With acks=1 the response is sent when this
// broker has the records, with barnabas.flush=group from the thread that synced the log; with acks=-1 (all)
// when all in-sync replicas have them. A request with transactional batches continues after the transaction
// coordinator has verified its partitions, on the thread that reports this. Later produce requests that have
// already arrived on the connection are written together with this one, because the file system writes them
// much faster in one call.
void handle_produce(const dispatch::RequestContext& context, ProduceService& service,
                    protocol::ProduceRequest&& request, dispatch::Reply<protocol::ProduceResponse> reply);

}  // namespace barnabas::broker
