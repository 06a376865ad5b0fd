// Who may send requests about delegation tokens (KIP-48, KIP-373). Every broker checks this for its clients,
// and the controller once more for what brokers forward.
#pragma once

#include <string>
#include <utility>

#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/create_delegation_token_request.h"
#include "protocol/messages/create_delegation_token_response.h"
#include "protocol/messages/describe_delegation_token_request.h"
#include "protocol/messages/describe_delegation_token_response.h"
#include "protocol/messages/expire_delegation_token_request.h"
#include "protocol/messages/expire_delegation_token_response.h"
#include "protocol/messages/renew_delegation_token_request.h"
#include "protocol/messages/renew_delegation_token_response.h"

namespace barnabas::broker {

// Each sends the refusal and returns true if the client may not make the request.
bool refuse_tokens(const dispatch::RequestContext& context,
                   const protocol::CreateDelegationTokenRequest& request,
                   dispatch::Reply<protocol::CreateDelegationTokenResponse>& reply);
bool refuse_tokens(const dispatch::RequestContext& context,
                   const protocol::RenewDelegationTokenRequest& request,
                   dispatch::Reply<protocol::RenewDelegationTokenResponse>& reply);
bool refuse_tokens(const dispatch::RequestContext& context,
                   const protocol::ExpireDelegationTokenRequest& request,
                   dispatch::Reply<protocol::ExpireDelegationTokenResponse>& reply);
bool refuse_tokens(const dispatch::RequestContext& context,
                   const protocol::DescribeDelegationTokenRequest& request,
                   dispatch::Reply<protocol::DescribeDelegationTokenResponse>& reply);

// The principal that the token will stand for: the client, unless the request names another one.
std::string owner_of(const dispatch::RequestContext& context,
                     const protocol::CreateDelegationTokenRequest& request);
// A response with the names of the owner and the requester, which also refusals have.
protocol::CreateDelegationTokenResponse response_for(const std::string& owner, const std::string& requester);

// Type and name of "User:alice".
std::pair<std::string, std::string> principal_parts(const std::string& principal);

}  // namespace barnabas::broker
