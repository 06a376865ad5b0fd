// OffsetFetch (9): returns the committed offsets of one group or, from version 8 on, of several groups.
#pragma once

#include "broker/metadata_cache.h"
#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/offset_fetch_request.h"
#include "protocol/messages/offset_fetch_response.h"

namespace barnabas::broker {

void handle_offset_fetch(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                         const MetadataCache& metadata, protocol::OffsetFetchRequest&& request,
                         dispatch::Reply<protocol::OffsetFetchResponse> reply);

}  // namespace barnabas::broker
