// ListGroups (16): lists the groups that this broker coordinates.
#pragma once

#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/list_groups_response.h"

namespace barnabas::broker {

void handle_list_groups(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                        protocol::ListGroupsRequest&& request,
                        dispatch::Reply<protocol::ListGroupsResponse> reply);

}  // namespace barnabas::broker
