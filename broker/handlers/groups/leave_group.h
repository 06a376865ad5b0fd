// LeaveGroup (13): members leave a classic group, or an administrator removes them.
#pragma once

#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/leave_group_request.h"
#include "protocol/messages/leave_group_response.h"

namespace barnabas::broker {

void handle_leave_group(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                        protocol::LeaveGroupRequest&& request,
                        dispatch::Reply<protocol::LeaveGroupResponse> reply);

}  // namespace barnabas::broker
