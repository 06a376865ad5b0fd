// The handlers of the APIs for classic, consumer and streams groups, and for their offsets.
#pragma once

#include "broker/advertised_addresses.h"
#include "broker/metadata_cache.h"
#include "broker/streams_topic_creator.h"
#include "broker/topic_creator.h"
#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/consumer_group_describe_request.h"
#include "protocol/messages/consumer_group_describe_response.h"
#include "protocol/messages/consumer_group_heartbeat_request.h"
#include "protocol/messages/consumer_group_heartbeat_response.h"
#include "protocol/messages/delete_groups_request.h"
#include "protocol/messages/delete_groups_response.h"
#include "protocol/messages/describe_groups_request.h"
#include "protocol/messages/describe_groups_response.h"
#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"
#include "protocol/messages/join_group_request.h"
#include "protocol/messages/join_group_response.h"
#include "protocol/messages/leave_group_request.h"
#include "protocol/messages/leave_group_response.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/list_groups_response.h"
#include "protocol/messages/offset_commit_request.h"
#include "protocol/messages/offset_commit_response.h"
#include "protocol/messages/offset_delete_request.h"
#include "protocol/messages/offset_delete_response.h"
#include "protocol/messages/offset_fetch_request.h"
#include "protocol/messages/offset_fetch_response.h"
#include "protocol/messages/streams_group_describe_request.h"
#include "protocol/messages/streams_group_describe_response.h"
#include "protocol/messages/streams_group_heartbeat_request.h"
#include "protocol/messages/streams_group_heartbeat_response.h"
#include "protocol/messages/streams_group_topology_description_update_request.h"
#include "protocol/messages/streams_group_topology_description_update_response.h"
#include "protocol/messages/sync_group_request.h"
#include "protocol/messages/sync_group_response.h"

namespace barnabas::broker {

// ConsumerGroupHeartbeat 0-1 and ConsumerGroupDescribe 0-1 (KIP-848).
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

// DeleteGroups (42): deletes empty groups and their offsets. Kafka has error messages (version 3) and
// GROUP_DELETION_FAILED only for a plugin that fails to delete a topology description, which cannot happen
// here.
void handle_delete_groups(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          protocol::DeleteGroupsRequest&& request,
                          dispatch::Reply<protocol::DeleteGroupsResponse> reply);

// DescribeGroups (15): state and members of classic groups.
void handle_describe_groups(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                            protocol::DescribeGroupsRequest&& request,
                            dispatch::Reply<protocol::DescribeGroupsResponse> reply);

// The referenced objects must outlive the requests.
struct CoordinatorLookup {
  const MetadataCache& metadata;
  TopicCreator& creator;
  const AdvertisedAddresses& addresses;
};

// FindCoordinator (10): finds the coordinator of a group, a transactional id or, from version 6 on, a share
// partition (KIP-932). Creates the coordinator's topic if it does not exist.
// If the topic is missing, the response is sent after its creation, so that the client need not retry.
// INVALID_REQUEST for a share partition if the key is not "group:topic id:partition".
void handle_find_coordinator(const dispatch::RequestContext& context, CoordinatorLookup& lookup,
                             protocol::FindCoordinatorRequest&& request,
                             dispatch::Reply<protocol::FindCoordinatorResponse> reply);

// Heartbeat (12): keeps the session of a classic group's member alive.
void handle_heartbeat(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                      protocol::HeartbeatRequest&& request,
                      dispatch::Reply<protocol::HeartbeatResponse> reply);

// JoinGroup (11): a member joins a classic group or its next generation. The response is sent when the
// rebalance completes.
void handle_join_group(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                       protocol::JoinGroupRequest&& request,
                       dispatch::Reply<protocol::JoinGroupResponse> reply);

// LeaveGroup (13): members leave a classic group, or an administrator removes them.
void handle_leave_group(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                        protocol::LeaveGroupRequest&& request,
                        dispatch::Reply<protocol::LeaveGroupResponse> reply);

// ListGroups (16): lists the groups that this broker coordinates.
void handle_list_groups(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                        protocol::ListGroupsRequest&& request,
                        dispatch::Reply<protocol::ListGroupsResponse> reply);

// OffsetCommit (8): stores a group's offsets for existing partitions. Version 0 stored them in ZooKeeper;
// it gets UNSUPPORTED_VERSION, as from Kafka 3.9 without ZooKeeper.
void handle_offset_commit(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          const MetadataCache& metadata, protocol::OffsetCommitRequest&& request,
                          dispatch::Reply<protocol::OffsetCommitResponse> reply);

// OffsetDelete (47): deletes committed offsets of a group (KIP-496).
void handle_offset_delete(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                          const MetadataCache& metadata, protocol::OffsetDeleteRequest&& request,
                          dispatch::Reply<protocol::OffsetDeleteResponse> reply);

// OffsetFetch (9): returns the committed offsets of one group or, from version 8 on, of several groups.
void handle_offset_fetch(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                         const MetadataCache& metadata, protocol::OffsetFetchRequest&& request,
                         dispatch::Reply<protocol::OffsetFetchResponse> reply);

// Thread-safe. The referenced objects must outlive the last response.
struct StreamsGroupService {
  groups::GroupCoordinator& groups;
  const MetadataCache& metadata;
  StreamsTopicCreator& topics;
};

// StreamsGroupHeartbeat 0-1, StreamsGroupDescribe 0-1 (KIP-1071) and StreamsGroupTopologyDescriptionUpdate 0
// (KIP-1331).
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

// SyncGroup (14): the group leader sends the assignment, and every member receives its part.
void handle_sync_group(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                       protocol::SyncGroupRequest&& request,
                       dispatch::Reply<protocol::SyncGroupResponse> reply);

}  // namespace barnabas::broker
