// DeleteTopics (20): deletes topics by name and, from version 6 on, by id.
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"

namespace barnabas::broker {

void handle_delete_topics(const dispatch::RequestContext& context, const AdminService& service,
                          protocol::DeleteTopicsRequest&& request,
                          dispatch::Reply<protocol::DeleteTopicsResponse> reply);

}  // namespace barnabas::broker
