// DescribeClientQuotas (48): the quotas of users, client ids and IP addresses (KIP-546), as stored in the
// metadata log.
#pragma once

#include "broker/metadata_cache.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/describe_client_quotas_request.h"
#include "protocol/messages/describe_client_quotas_response.h"

namespace barnabas::broker {

void handle_describe_client_quotas(const dispatch::RequestContext& context, const MetadataCache& metadata,
                                   protocol::DescribeClientQuotasRequest&& request,
                                   dispatch::Reply<protocol::DescribeClientQuotasResponse> reply);

}  // namespace barnabas::broker
