// DeleteGroups (42): deletes empty groups and their offsets. Kafka has error messages (version 3) and
// GROUP_DELETION_FAILED only for a plugin that fails to delete a topology description, which cannot happen
// here.
#pragma once

#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/delete_groups_request.h"
#include "protocol/messages/delete_groups_response.h"

namespace barnabas::broker {

void handle_delete_groups(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          protocol::DeleteGroupsRequest&& request,
                          dispatch::Reply<protocol::DeleteGroupsResponse> reply);

}  // namespace barnabas::broker
