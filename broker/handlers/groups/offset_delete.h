// OffsetDelete (47): deletes committed offsets of a group (KIP-496).
#pragma once

#include "broker/metadata_cache.h"
#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/offset_delete_request.h"
#include "protocol/messages/offset_delete_response.h"

namespace barnabas::broker {

void handle_offset_delete(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          const MetadataCache& metadata, protocol::OffsetDeleteRequest&& request,
                          dispatch::Reply<protocol::OffsetDeleteResponse> reply);

}  // namespace barnabas::broker
