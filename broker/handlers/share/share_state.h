// The APIs between share-partition leaders and the share coordinator (KIP-932): InitializeShareGroupState
// (83), ReadShareGroupState (84), WriteShareGroupState (85), DeleteShareGroupState (86) and
// ReadShareGroupStateSummary (87). Each partition has its own result.
#pragma once

#include "coordinators/share/persister.h"
#include "dispatch/api_table.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/delete_share_group_state_request.h"
#include "protocol/messages/delete_share_group_state_response.h"
#include "protocol/messages/initialize_share_group_state_request.h"
#include "protocol/messages/initialize_share_group_state_response.h"
#include "protocol/messages/read_share_group_state_request.h"
#include "protocol/messages/read_share_group_state_response.h"
#include "protocol/messages/read_share_group_state_summary_request.h"
#include "protocol/messages/read_share_group_state_summary_response.h"
#include "protocol/messages/write_share_group_state_request.h"
#include "protocol/messages/write_share_group_state_response.h"

namespace barnabas::broker {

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
