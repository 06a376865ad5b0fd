// SyncGroup (14): the group leader sends the assignment, and every member receives its part.
#pragma once

#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/sync_group_request.h"
#include "protocol/messages/sync_group_response.h"

namespace barnabas::broker {

void handle_sync_group(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                       protocol::SyncGroupRequest&& request,
                       dispatch::Reply<protocol::SyncGroupResponse> reply);

}  // namespace barnabas::broker
