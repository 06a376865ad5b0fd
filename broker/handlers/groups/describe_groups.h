// DescribeGroups (15): state and members of classic groups.
#pragma once

#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/describe_groups_request.h"
#include "protocol/messages/describe_groups_response.h"

namespace barnabas::broker {

void handle_describe_groups(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                            protocol::DescribeGroupsRequest&& request,
                            dispatch::Reply<protocol::DescribeGroupsResponse> reply);

}  // namespace barnabas::broker
