// StreamsGroupHeartbeat 0-1, StreamsGroupDescribe 0-1 (KIP-1071) and StreamsGroupTopologyDescriptionUpdate 0
// (KIP-1331).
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
#include "protocol/messages/streams_group_topology_description_update_request.h"
#include "protocol/messages/streams_group_topology_description_update_response.h"

namespace barnabas::broker {

// Thread-safe. The referenced objects must outlive the last response.
struct StreamsGroupService {
  groups::GroupCoordinator& groups;
  const MetadataCache& metadata;
  StreamsTopicCreator& topics;
};

// All return UNSUPPORTED_VERSION while the cluster's streams.version is 0 or the protocol is not among
// group.coordinator.rebalance.protocols.
void handle_streams_group_heartbeat(const dispatch::RequestContext& context,
                                    const StreamsGroupService& service,
                                    protocol::StreamsGroupHeartbeatRequest&& request,
                                    dispatch::Reply<protocol::StreamsGroupHeartbeatResponse> reply);
void handle_streams_group_describe(const dispatch::RequestContext& context,
                                   const StreamsGroupService& service,
                                   protocol::StreamsGroupDescribeRequest&& request,
                                   dispatch::Reply<protocol::StreamsGroupDescribeResponse> reply);
void handle_streams_group_topology_description_update(
    const dispatch::RequestContext& context, const StreamsGroupService& service,
    protocol::StreamsGroupTopologyDescriptionUpdateRequest&& request,
    dispatch::Reply<protocol::StreamsGroupTopologyDescriptionUpdateResponse> reply);

}  // namespace barnabas::broker
