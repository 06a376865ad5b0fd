// The handlers of the APIs for share groups.
#pragma once

#include "broker/handlers/share/share_service.h"
#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "client/sender.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/share/persister.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_share_group_offsets_request.h"
#include "protocol/messages/alter_share_group_offsets_response.h"
#include "protocol/messages/delete_share_group_offsets_request.h"
#include "protocol/messages/delete_share_group_offsets_response.h"
#include "protocol/messages/delete_share_group_state_request.h"
#include "protocol/messages/delete_share_group_state_response.h"
#include "protocol/messages/describe_share_group_offsets_request.h"
#include "protocol/messages/describe_share_group_offsets_response.h"
#include "protocol/messages/initialize_share_group_state_request.h"
#include "protocol/messages/initialize_share_group_state_response.h"
#include "protocol/messages/read_share_group_state_request.h"
#include "protocol/messages/read_share_group_state_response.h"
#include "protocol/messages/read_share_group_state_summary_request.h"
#include "protocol/messages/read_share_group_state_summary_response.h"
#include "protocol/messages/share_acknowledge_request.h"
#include "protocol/messages/share_acknowledge_response.h"
#include "protocol/messages/share_fetch_request.h"
#include "protocol/messages/share_fetch_response.h"
#include "protocol/messages/share_group_describe_request.h"
#include "protocol/messages/share_group_describe_response.h"
#include "protocol/messages/share_group_heartbeat_request.h"
#include "protocol/messages/share_group_heartbeat_response.h"
#include "protocol/messages/write_share_group_state_request.h"
#include "protocol/messages/write_share_group_state_response.h"

namespace barnabas::broker {

// ShareAcknowledge (79): a member of a share group accepts, releases, rejects or renews records (KIP-932).
// Responds after every acknowledgement is persisted or rejected.
void handle_share_acknowledge(const dispatch::RequestContext& context, ShareService& service,
                              protocol::ShareAcknowledgeRequest&& request,
                              dispatch::Reply<protocol::ShareAcknowledgeResponse> reply);

// ShareFetch (78): delivers records to a member of a share group and processes its acknowledgements
// (KIP-932).
// Responds when the acknowledgements are persisted and one of these holds: records are available, a partition
// has an error, or max_wait_ms has passed.
void handle_share_fetch(const dispatch::RequestContext& context, ShareService& service,
                        protocol::ShareFetchRequest&& request,
                        dispatch::Reply<protocol::ShareFetchResponse> reply);

// Thread-safe. The referenced objects must outlive the last response.
struct ShareGroupService {
  groups::GroupCoordinator& groups;
  const MetadataCache& metadata;
  const PartitionManager& partitions;
  share::Persister& persister;
  client::Sender* brokers = nullptr;  // to ask the leaders of other partitions; null: there are none
};

// DescribeShareGroupOffsets 0-1, AlterShareGroupOffsets 0 and DeleteShareGroupOffsets 0: the start offsets of
// share groups, which the share coordinator stores (KIP-932, KIP-1226).
void handle_describe_share_group_offsets(const dispatch::RequestContext& context,
                                         const ShareGroupService& service,
                                         protocol::DescribeShareGroupOffsetsRequest&& request,
                                         dispatch::Reply<protocol::DescribeShareGroupOffsetsResponse> reply);
void handle_alter_share_group_offsets(const dispatch::RequestContext& context,
                                      const ShareGroupService& service,
                                      protocol::AlterShareGroupOffsetsRequest&& request,
                                      dispatch::Reply<protocol::AlterShareGroupOffsetsResponse> reply);
void handle_delete_share_group_offsets(const dispatch::RequestContext& context,
                                       const ShareGroupService& service,
                                       protocol::DeleteShareGroupOffsetsRequest&& request,
                                       dispatch::Reply<protocol::DeleteShareGroupOffsetsResponse> reply);

// Whether the cluster's share.version enables share groups. As in Kafka 4.3,
// group.coordinator.rebalance.protocols has no influence.
bool serves_share_groups(const MetadataCache& metadata);

// ShareGroupHeartbeat 1 and ShareGroupDescribe 1 (KIP-932).
// Both return UNSUPPORTED_VERSION if share groups are disabled.
void handle_share_group_heartbeat(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                                  const MetadataCache& metadata,
                                  protocol::ShareGroupHeartbeatRequest&& request,
                                  dispatch::Reply<protocol::ShareGroupHeartbeatResponse> reply);
void handle_share_group_describe(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                                 const MetadataCache& metadata, protocol::ShareGroupDescribeRequest&& request,
                                 dispatch::Reply<protocol::ShareGroupDescribeResponse> reply);

// The APIs between share-partition leaders and the share coordinator (KIP-932): InitializeShareGroupState
// (83), ReadShareGroupState (84), WriteShareGroupState (85), DeleteShareGroupState (86) and
// ReadShareGroupStateSummary (87). Each partition has its own result.
// The response has no results if the request has no group or no topics, or if a topic has no partitions.
void handle_initialize_share_group_state(const dispatch::RequestContext& context,
                                         share::Persister& coordinator,
                                         protocol::InitializeShareGroupStateRequest&& request,
                                         dispatch::Reply<protocol::InitializeShareGroupStateResponse> reply);
void handle_read_share_group_state(const dispatch::RequestContext& context, share::Persister& coordinator,
                                   protocol::ReadShareGroupStateRequest&& request,
                                   dispatch::Reply<protocol::ReadShareGroupStateResponse> reply);
void handle_write_share_group_state(const dispatch::RequestContext& context, share::Persister& coordinator,
                                    protocol::WriteShareGroupStateRequest&& request,
                                    dispatch::Reply<protocol::WriteShareGroupStateResponse> reply);
void handle_delete_share_group_state(const dispatch::RequestContext& context, share::Persister& coordinator,
                                     protocol::DeleteShareGroupStateRequest&& request,
                                     dispatch::Reply<protocol::DeleteShareGroupStateResponse> reply);
void handle_read_share_group_state_summary(
    const dispatch::RequestContext& context, share::Persister& coordinator,
    protocol::ReadShareGroupStateSummaryRequest&& request,
    dispatch::Reply<protocol::ReadShareGroupStateSummaryResponse> reply);

}  // namespace barnabas::broker
