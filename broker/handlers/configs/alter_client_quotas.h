// AlterClientQuotas (49): quotas of users, client ids and addresses (KIP-546).
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_client_quotas_request.h"
#include "protocol/messages/alter_client_quotas_response.h"

namespace barnabas::broker {

void handle_alter_client_quotas(const dispatch::RequestContext& context, const AdminService& service,
                                protocol::AlterClientQuotasRequest&& request,
                                dispatch::Reply<protocol::AlterClientQuotasResponse> reply);

}  // namespace barnabas::broker
