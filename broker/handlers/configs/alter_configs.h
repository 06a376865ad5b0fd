// AlterConfigs (33) and IncrementalAlterConfigs (44): validated here as far as this broker can, then
// validated and stored by the controller.
#pragma once

#include "broker/handlers/configs/config_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_configs_request.h"
#include "protocol/messages/alter_configs_response.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"

namespace barnabas::broker {

// Both respond after the controller has, or immediately if no change is left for the controller.
void handle_alter_configs(const dispatch::RequestContext& context, const ConfigService& service,
                          protocol::AlterConfigsRequest&& request,
                          dispatch::Reply<protocol::AlterConfigsResponse> reply);
void handle_incremental_alter_configs(const dispatch::RequestContext& context, const ConfigService& service,
                                      protocol::IncrementalAlterConfigsRequest&& request,
                                      dispatch::Reply<protocol::IncrementalAlterConfigsResponse> reply);

}  // namespace barnabas::broker
