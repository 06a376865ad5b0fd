// Heartbeat (12): keeps the session of a classic group's member alive.
#pragma once

#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"

namespace barnabas::broker {

void handle_heartbeat(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                      protocol::HeartbeatRequest&& request,
                      dispatch::Reply<protocol::HeartbeatResponse> reply);

}  // namespace barnabas::broker
