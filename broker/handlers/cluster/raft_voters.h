// AddRaftVoter (80), RemoveRaftVoter (81): the voters of the metadata quorum (KIP-853).
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/add_raft_voter_request.h"
#include "protocol/messages/add_raft_voter_response.h"
#include "protocol/messages/remove_raft_voter_request.h"
#include "protocol/messages/remove_raft_voter_response.h"

namespace barnabas::broker {

void handle_add_raft_voter(const dispatch::RequestContext& context, const AdminService& service,
                           protocol::AddRaftVoterRequest&& request,
                           dispatch::Reply<protocol::AddRaftVoterResponse> reply);
void handle_remove_raft_voter(const dispatch::RequestContext& context, const AdminService& service,
                              protocol::RemoveRaftVoterRequest&& request,
                              dispatch::Reply<protocol::RemoveRaftVoterResponse> reply);

}  // namespace barnabas::broker
