// Requests of clients that a broker forwards.
// Envelope (58); KIP-590.
#pragma once

#include "broker/controller_apis/node_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/envelope_request.h"
#include "protocol/messages/envelope_response.h"

namespace barnabas::broker {

// Handles the request within as if its client had sent it here, and returns that response.
void handle_envelope(const dispatch::RequestContext& context, const NodeService& service,
                     protocol::EnvelopeRequest&& request, dispatch::Reply<protocol::EnvelopeResponse> reply);

}  // namespace barnabas::broker
