// StreamsGroupHeartbeat 0 and StreamsGroupDescribe 0 (KIP-1071).
#pragma once

#include "broker/metadata_cache.h"
#include "broker/streams_topic_creator.h"
#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/streams_group_describe_request.h"
#include "protocol/messages/streams_group_describe_response.h"
#include "protocol/messages/streams_group_heartbeat_request.h"
#include "protocol/messages/streams_group_heartbeat_response.h"

namespace barnabas::broker {

// Thread-safe. The referenced objects must outlive the last response.
struct StreamsGroupService {
  groups::GroupCoordinator& groups;
  const MetadataCache& metadata;
  StreamsTopicCreator& topics;
};

// Both return UNSUPPORTED_VERSION while the cluster's streams.version is 0 or the protocol is not among
// group.coordinator.rebalance.protocols.
void handle_streams_group_heartbeat(const dispatch::RequestContext& context,
                                    const StreamsGroupService& service,
                                    protocol::StreamsGroupHeartbeatRequest&& request,
                                    dispatch::Reply<protocol::StreamsGroupHeartbeatResponse> reply);
void handle_streams_group_describe(const dispatch::RequestContext& context,
                                   const StreamsGroupService& service,
                                   protocol::StreamsGroupDescribeRequest&& request,
                                   dispatch::Reply<protocol::StreamsGroupDescribeResponse> reply);

}  // namespace barnabas::broker
