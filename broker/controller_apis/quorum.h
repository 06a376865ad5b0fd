// Elections of the metadata quorum, and its other controllers.
// Vote (52), BeginQuorumEpoch (53), EndQuorumEpoch (54), ControllerRegistration (70),
// UpdateRaftVoter (82); KIP-595, 853, 919, 996.
#pragma once

#include "broker/controller_apis/node_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/begin_quorum_epoch_request.h"
#include "protocol/messages/begin_quorum_epoch_response.h"
#include "protocol/messages/controller_registration_request.h"
#include "protocol/messages/controller_registration_response.h"
#include "protocol/messages/end_quorum_epoch_request.h"
#include "protocol/messages/end_quorum_epoch_response.h"
#include "protocol/messages/update_raft_voter_request.h"
#include "protocol/messages/update_raft_voter_response.h"
#include "protocol/messages/vote_request.h"
#include "protocol/messages/vote_response.h"

namespace barnabas::broker {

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
