// What a broker asks of the controller for itself.
// BrokerRegistration (62), BrokerHeartbeat (63), AllocateProducerIds (67); KIP-500, 631, 730, 858.
#pragma once

#include "broker/controller_apis/node_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/allocate_producer_ids_request.h"
#include "protocol/messages/allocate_producer_ids_response.h"
#include "protocol/messages/broker_heartbeat_request.h"
#include "protocol/messages/broker_heartbeat_response.h"
#include "protocol/messages/broker_registration_request.h"
#include "protocol/messages/broker_registration_response.h"

namespace barnabas::broker {

void handle_broker_registration(const dispatch::RequestContext& context, const NodeService& service,
                                protocol::BrokerRegistrationRequest&& request,
                                dispatch::Reply<protocol::BrokerRegistrationResponse> reply);
void handle_broker_heartbeat(const dispatch::RequestContext& context, const NodeService& service,
                             protocol::BrokerHeartbeatRequest&& request,
                             dispatch::Reply<protocol::BrokerHeartbeatResponse> reply);
void handle_allocate_producer_ids(const dispatch::RequestContext& context, const NodeService& service,
                                  protocol::AllocateProducerIdsRequest&& request,
                                  dispatch::Reply<protocol::AllocateProducerIdsResponse> reply);

}  // namespace barnabas::broker
