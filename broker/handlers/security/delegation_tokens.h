// CreateDelegationToken (38), RenewDelegationToken (39), ExpireDelegationToken (40) and
// DescribeDelegationToken (41): credentials that stand for a user (KIP-48, KIP-373).
#pragma once

#include "broker/handlers/admin_service.h"
#include "broker/token_requests.h"

namespace barnabas::broker {

void handle_create_delegation_token(const dispatch::RequestContext& context, const AdminService& service,
                                    protocol::CreateDelegationTokenRequest&& request,
                                    dispatch::Reply<protocol::CreateDelegationTokenResponse> reply);
void handle_renew_delegation_token(const dispatch::RequestContext& context, const AdminService& service,
                                   protocol::RenewDelegationTokenRequest&& request,
                                   dispatch::Reply<protocol::RenewDelegationTokenResponse> reply);
void handle_expire_delegation_token(const dispatch::RequestContext& context, const AdminService& service,
                                    protocol::ExpireDelegationTokenRequest&& request,
                                    dispatch::Reply<protocol::ExpireDelegationTokenResponse> reply);
// Shows a token to its owner, its renewers, and clients with the ACL Describe on the token or DescribeTokens
// on its owner.
void handle_describe_delegation_token(const dispatch::RequestContext& context, const AdminService& service,
                                      protocol::DescribeDelegationTokenRequest&& request,
                                      dispatch::Reply<protocol::DescribeDelegationTokenResponse> reply);

}  // namespace barnabas::broker
