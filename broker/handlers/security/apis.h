// The handlers of the APIs for logins, users, tokens and ACLs.
#pragma once

#include "broker/handlers/admin_service.h"
#include "broker/token_requests.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_user_scram_credentials_request.h"
#include "protocol/messages/alter_user_scram_credentials_response.h"
#include "protocol/messages/create_acls_request.h"
#include "protocol/messages/create_acls_response.h"
#include "protocol/messages/delete_acls_request.h"
#include "protocol/messages/delete_acls_response.h"
#include "protocol/messages/describe_acls_request.h"
#include "protocol/messages/describe_acls_response.h"
#include "protocol/messages/describe_user_scram_credentials_request.h"
#include "protocol/messages/describe_user_scram_credentials_response.h"
#include "protocol/messages/sasl_authenticate_request.h"
#include "protocol/messages/sasl_authenticate_response.h"
#include "protocol/messages/sasl_handshake_request.h"
#include "protocol/messages/sasl_handshake_response.h"

namespace barnabas::broker {

// DescribeAcls (29), CreateAcls (30) and DeleteAcls (31): the access control lists. Without an
// authorizer the error is SECURITY_DISABLED.
void handle_describe_acls(const dispatch::RequestContext& context, const AdminService& service,
                          protocol::DescribeAclsRequest&& request,
                          dispatch::Reply<protocol::DescribeAclsResponse> reply);
void handle_create_acls(const dispatch::RequestContext& context, const AdminService& service,
                        protocol::CreateAclsRequest&& request,
                        dispatch::Reply<protocol::CreateAclsResponse> reply);
void handle_delete_acls(const dispatch::RequestContext& context, const AdminService& service,
                        protocol::DeleteAclsRequest&& request,
                        dispatch::Reply<protocol::DeleteAclsResponse> reply);

// CreateDelegationToken (38), RenewDelegationToken (39), ExpireDelegationToken (40) and
// DescribeDelegationToken (41): credentials that stand for a user (KIP-48, KIP-373).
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

// SaslHandshake (17) and SaslAuthenticate (36) of clients that cannot log in: the listener has no SASL, or
// they are authenticated already. dispatch/login.h handles the others.
void handle_sasl_handshake(const dispatch::RequestContext& context, protocol::SaslHandshakeRequest&& request,
                           dispatch::Reply<protocol::SaslHandshakeResponse> reply);
void handle_sasl_authenticate(const dispatch::RequestContext& context,
                              protocol::SaslAuthenticateRequest&& request,
                              dispatch::Reply<protocol::SaslAuthenticateResponse> reply);

// DescribeUserScramCredentials (50) and AlterUserScramCredentials (51): the users of SASL/SCRAM (KIP-554).
void handle_describe_user_scram_credentials(
    const dispatch::RequestContext& context, const AdminService& service,
    protocol::DescribeUserScramCredentialsRequest&& request,
    dispatch::Reply<protocol::DescribeUserScramCredentialsResponse> reply);
void handle_alter_user_scram_credentials(const dispatch::RequestContext& context, const AdminService& service,
                                         protocol::AlterUserScramCredentialsRequest&& request,
                                         dispatch::Reply<protocol::AlterUserScramCredentialsResponse> reply);

}  // namespace barnabas::broker
