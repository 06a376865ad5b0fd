// ShareAcknowledge (79): a member of a share group accepts, releases, rejects or renews records (KIP-932).
#pragma once

#include "broker/handlers/share/share_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/share_acknowledge_request.h"
#include "protocol/messages/share_acknowledge_response.h"

namespace barnabas::broker {

// Responds after every acknowledgement is persisted or rejected.
void handle_share_acknowledge(const dispatch::RequestContext& context, ShareService& service,
                              protocol::ShareAcknowledgeRequest&& request,
                              dispatch::Reply<protocol::ShareAcknowledgeResponse> reply);

}  // namespace barnabas::broker
