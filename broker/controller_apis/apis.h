// The handlers of the requests that other nodes send to a controller.
#pragma once

#include "broker/controller_apis/node_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/allocate_producer_ids_request.h"
#include "protocol/messages/allocate_producer_ids_response.h"
#include "protocol/messages/alter_partition_request.h"
#include "protocol/messages/alter_partition_response.h"
#include "protocol/messages/assign_replicas_to_dirs_request.h"
#include "protocol/messages/assign_replicas_to_dirs_response.h"
#include "protocol/messages/begin_quorum_epoch_request.h"
#include "protocol/messages/begin_quorum_epoch_response.h"
#include "protocol/messages/broker_heartbeat_request.h"
#include "protocol/messages/broker_heartbeat_response.h"
#include "protocol/messages/broker_registration_request.h"
#include "protocol/messages/broker_registration_response.h"
#include "protocol/messages/controller_registration_request.h"
#include "protocol/messages/controller_registration_response.h"
#include "protocol/messages/end_quorum_epoch_request.h"
#include "protocol/messages/end_quorum_epoch_response.h"
#include "protocol/messages/envelope_request.h"
#include "protocol/messages/envelope_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/fetch_snapshot_request.h"
#include "protocol/messages/fetch_snapshot_response.h"
#include "protocol/messages/update_raft_voter_request.h"
#include "protocol/messages/update_raft_voter_response.h"
#include "protocol/messages/vote_request.h"
#include "protocol/messages/vote_response.h"

namespace barnabas::broker {

// What a broker asks of the controller for itself.
// BrokerRegistration (62), BrokerHeartbeat (63), AllocateProducerIds (67); KIP-500, 631, 730, 858.
void handle_broker_registration(const dispatch::RequestContext& context, const NodeService& service,
                                protocol::BrokerRegistrationRequest&& request,
                                dispatch::Reply<protocol::BrokerRegistrationResponse> reply);
void handle_broker_heartbeat(const dispatch::RequestContext& context, const NodeService& service,
                             protocol::BrokerHeartbeatRequest&& request,
                             dispatch::Reply<protocol::BrokerHeartbeatResponse> reply);
void handle_allocate_producer_ids(const dispatch::RequestContext& context, const NodeService& service,
                                  protocol::AllocateProducerIdsRequest&& request,
                                  dispatch::Reply<protocol::AllocateProducerIdsResponse> reply);

// Requests of clients that a broker forwards.
// Envelope (58); KIP-590.
// Handles the request within as if its client had sent it here, and returns that response.
void handle_envelope(const dispatch::RequestContext& context, const NodeService& service,
                     protocol::EnvelopeRequest&& request, dispatch::Reply<protocol::EnvelopeResponse> reply);

// The metadata log for the nodes that follow it.
// Fetch (1) and FetchSnapshot (59) of __cluster_metadata; KIP-595, 630.
void handle_metadata_fetch(const dispatch::RequestContext& context, const NodeService& service,
                           protocol::FetchRequest&& request, dispatch::Reply<protocol::FetchResponse> reply);
void handle_fetch_snapshot(const dispatch::RequestContext& context, const NodeService& service,
                           protocol::FetchSnapshotRequest&& request,
                           dispatch::Reply<protocol::FetchSnapshotResponse> reply);

// What brokers report about partitions: in-sync replicas and log directories.
// AlterPartition (56), AssignReplicasToDirs (73); KIP-497, 704, 841, 858, 903.
void handle_alter_partition(const dispatch::RequestContext& context, const NodeService& service,
                            protocol::AlterPartitionRequest&& request,
                            dispatch::Reply<protocol::AlterPartitionResponse> reply);
void handle_assign_replicas_to_dirs(const dispatch::RequestContext& context, const NodeService& service,
                                    protocol::AssignReplicasToDirsRequest&& request,
                                    dispatch::Reply<protocol::AssignReplicasToDirsResponse> reply);

// Elections of the metadata quorum, and its other controllers.
// Vote (52), BeginQuorumEpoch (53), EndQuorumEpoch (54), ControllerRegistration (70),
// UpdateRaftVoter (82); KIP-595, 853, 919, 996.
void handle_vote(const dispatch::RequestContext& context, const NodeService& service,
                 protocol::VoteRequest&& request, dispatch::Reply<protocol::VoteResponse> reply);
void handle_begin_quorum_epoch(const dispatch::RequestContext& context, const NodeService& service,
                               protocol::BeginQuorumEpochRequest&& request,
                               dispatch::Reply<protocol::BeginQuorumEpochResponse> reply);
void handle_end_quorum_epoch(const dispatch::RequestContext& context, const NodeService& service,
                             protocol::EndQuorumEpochRequest&& request,
                             dispatch::Reply<protocol::EndQuorumEpochResponse> reply);
void handle_update_raft_voter(const dispatch::RequestContext& context, const NodeService& service,
                              protocol::UpdateRaftVoterRequest&& request,
                              dispatch::Reply<protocol::UpdateRaftVoterResponse> reply);
void handle_controller_registration(const dispatch::RequestContext& context, const NodeService& service,
                                    protocol::ControllerRegistrationRequest&& request,
                                    dispatch::Reply<protocol::ControllerRegistrationResponse> reply);

}  // namespace barnabas::broker
