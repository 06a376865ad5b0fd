// UnregisterBroker (64) and UnregisterController (94): remove a permanently stopped node from the metadata.
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/unregister_broker_request.h"
#include "protocol/messages/unregister_broker_response.h"
#include "protocol/messages/unregister_controller_request.h"
#include "protocol/messages/unregister_controller_response.h"

namespace barnabas::broker {

void handle_unregister_broker(const dispatch::RequestContext& context, const AdminService& service,
                              protocol::UnregisterBrokerRequest&& request,
                              dispatch::Reply<protocol::UnregisterBrokerResponse> reply);
void handle_unregister_controller(const dispatch::RequestContext& context, const AdminService& service,
                                  protocol::UnregisterControllerRequest&& request,
                                  dispatch::Reply<protocol::UnregisterControllerResponse> reply);

}  // namespace barnabas::broker
