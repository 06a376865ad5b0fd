// ShareFetch (78): delivers records to a member of a share group and processes its acknowledgements
// (KIP-932).
#pragma once

#include "broker/handlers/share/share_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/share_fetch_request.h"
#include "protocol/messages/share_fetch_response.h"

namespace barnabas::broker {

// Responds when the acknowledgements are persisted and one of these holds: records are available, a partition
// has an error, or max_wait_ms has passed.
void handle_share_fetch(const dispatch::RequestContext& context, ShareService& service,
                        protocol::ShareFetchRequest&& request,
                        dispatch::Reply<protocol::ShareFetchResponse> reply);

}  // namespace barnabas::broker
