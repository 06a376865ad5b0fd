// DescribeConfigs (32): effective values with their sources and synonyms.
#pragma once

#include "broker/handlers/configs/config_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"

namespace barnabas::broker {

void handle_describe_configs(const dispatch::RequestContext& context, const ConfigService& service,
                             protocol::DescribeConfigsRequest&& request,
                             dispatch::Reply<protocol::DescribeConfigsResponse> reply);

}  // namespace barnabas::broker
