// ConsumerGroupHeartbeat 0-1 and ConsumerGroupDescribe 0-1 (KIP-848).
#pragma once

#include "broker/metadata_cache.h"
#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/consumer_group_describe_request.h"
#include "protocol/messages/consumer_group_describe_response.h"
#include "protocol/messages/consumer_group_heartbeat_request.h"
#include "protocol/messages/consumer_group_heartbeat_response.h"

namespace barnabas::broker {

// Both return UNSUPPORTED_VERSION while the cluster's group.version is 0 or the protocol is not among
// group.coordinator.rebalance.protocols.
void handle_consumer_group_heartbeat(const dispatch::RequestContext& context,
                                     groups::GroupCoordinator& groups, const MetadataCache& metadata,
                                     protocol::ConsumerGroupHeartbeatRequest&& request,
                                     dispatch::Reply<protocol::ConsumerGroupHeartbeatResponse> reply);
void handle_consumer_group_describe(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                                    const MetadataCache& metadata,
                                    protocol::ConsumerGroupDescribeRequest&& request,
                                    dispatch::Reply<protocol::ConsumerGroupDescribeResponse> reply);

}  // namespace barnabas::broker
