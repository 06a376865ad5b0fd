// CreateTopics (19): creates topics with a number of partitions or a manual replica assignment, and with
// their settings.
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"

namespace barnabas::broker {

// Responds after the topics are committed and this broker serves them. From version 5 on the response
// contains their effective settings.
void handle_create_topics(const dispatch::RequestContext& context, const AdminService& service,
                          protocol::CreateTopicsRequest&& request,
                          dispatch::Reply<protocol::CreateTopicsResponse> reply);

}  // namespace barnabas::broker
