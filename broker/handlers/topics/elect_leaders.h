// ElectLeaders (43): preferred and unclean leader elections (KIP-460).
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/elect_leaders_request.h"
#include "protocol/messages/elect_leaders_response.h"

namespace barnabas::broker {

void handle_elect_leaders(const dispatch::RequestContext& context, const AdminService& service,
                          protocol::ElectLeadersRequest&& request,
                          dispatch::Reply<protocol::ElectLeadersResponse> reply);

}  // namespace barnabas::broker
