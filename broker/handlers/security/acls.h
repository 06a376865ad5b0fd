// DescribeAcls (29), CreateAcls (30) and DeleteAcls (31): the access control lists. Without an
// authorizer the error is SECURITY_DISABLED.
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/create_acls_request.h"
#include "protocol/messages/create_acls_response.h"
#include "protocol/messages/delete_acls_request.h"
#include "protocol/messages/delete_acls_response.h"
#include "protocol/messages/describe_acls_request.h"
#include "protocol/messages/describe_acls_response.h"

namespace barnabas::broker {

void handle_describe_acls(const dispatch::RequestContext& context, const AdminService& service,
                          protocol::DescribeAclsRequest&& request,
                          dispatch::Reply<protocol::DescribeAclsResponse> reply);
void handle_create_acls(const dispatch::RequestContext& context, const AdminService& service,
                        protocol::CreateAclsRequest&& request,
                        dispatch::Reply<protocol::CreateAclsResponse> reply);
void handle_delete_acls(const dispatch::RequestContext& context, const AdminService& service,
                        protocol::DeleteAclsRequest&& request,
                        dispatch::Reply<protocol::DeleteAclsResponse> reply);

}  // namespace barnabas::broker
