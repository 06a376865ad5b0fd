// ShareGroupHeartbeat 1 and ShareGroupDescribe 1 (KIP-932).
#pragma once

#include "broker/metadata_cache.h"
#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/share_group_describe_request.h"
#include "protocol/messages/share_group_describe_response.h"
#include "protocol/messages/share_group_heartbeat_request.h"
#include "protocol/messages/share_group_heartbeat_response.h"

namespace barnabas::broker {

// Whether the cluster's share.version enables share groups. As in Kafka 4.3,
// group.coordinator.rebalance.protocols has no influence.
bool serves_share_groups(const MetadataCache& metadata);

// Both return UNSUPPORTED_VERSION if share groups are disabled.
void handle_share_group_heartbeat(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                                  const MetadataCache& metadata,
                                  protocol::ShareGroupHeartbeatRequest&& request,
                                  dispatch::Reply<protocol::ShareGroupHeartbeatResponse> reply);
void handle_share_group_describe(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                                 const MetadataCache& metadata, protocol::ShareGroupDescribeRequest&& request,
                                 dispatch::Reply<protocol::ShareGroupDescribeResponse> reply);

}  // namespace barnabas::broker
