// JoinGroup (11): a member joins a classic group or its next generation. The response is sent when the
// rebalance completes.
#pragma once

#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/join_group_request.h"
#include "protocol/messages/join_group_response.h"

namespace barnabas::broker {

void handle_join_group(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                       protocol::JoinGroupRequest&& request,
                       dispatch::Reply<protocol::JoinGroupResponse> reply);

}  // namespace barnabas::broker
