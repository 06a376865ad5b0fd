// Fetch (1): reads committed records and waits if there are too few.
#pragma once

#include "broker/fetch/fetch_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"

namespace barnabas::broker {

// Responds when min_bytes are available or the size limits are reached, when a partition has an error, or
// when max_wait_ms has passed.
void handle_fetch(const dispatch::RequestContext& context, FetchService& service,
                  protocol::FetchRequest&& request, dispatch::Reply<protocol::FetchResponse> reply);

}  // namespace barnabas::broker
