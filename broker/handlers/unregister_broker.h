// UnregisterBroker (64): removes a permanently stopped broker from the metadata.
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/unregister_broker_request.h"
#include "protocol/messages/unregister_broker_response.h"

namespace barnabas::broker {

void handle_unregister_broker(const dispatch::RequestContext& context, const AdminService& service,
                              protocol::UnregisterBrokerRequest&& request,
                              dispatch::Reply<protocol::UnregisterBrokerResponse> reply);

}  // namespace barnabas::broker
