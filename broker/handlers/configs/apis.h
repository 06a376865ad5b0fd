// The handlers of the APIs for settings and client quotas.
#pragma once

#include "broker/handlers/admin_service.h"
#include "broker/handlers/configs/config_service.h"
#include "broker/metadata_cache.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_client_quotas_request.h"
#include "protocol/messages/alter_client_quotas_response.h"
#include "protocol/messages/alter_configs_request.h"
#include "protocol/messages/alter_configs_response.h"
#include "protocol/messages/describe_client_quotas_request.h"
#include "protocol/messages/describe_client_quotas_response.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"
#include "protocol/messages/list_config_resources_request.h"
#include "protocol/messages/list_config_resources_response.h"

namespace barnabas::broker {

// AlterClientQuotas (49): quotas of users, client ids and addresses (KIP-546).
void handle_alter_client_quotas(const dispatch::RequestContext& context, const AdminService& service,
                                protocol::AlterClientQuotasRequest&& request,
                                dispatch::Reply<protocol::AlterClientQuotasResponse> reply);

// AlterConfigs (33) and IncrementalAlterConfigs (44): validated here as far as this broker can, then
// validated and stored by the controller.
// Both respond after the controller has, or immediately if no change is left for the controller.
void handle_alter_configs(const dispatch::RequestContext& context, const ConfigService& service,
                          protocol::AlterConfigsRequest&& request,
                          dispatch::Reply<protocol::AlterConfigsResponse> reply);
void handle_incremental_alter_configs(const dispatch::RequestContext& context, const ConfigService& service,
                                      protocol::IncrementalAlterConfigsRequest&& request,
                                      dispatch::Reply<protocol::IncrementalAlterConfigsResponse> reply);

// DescribeClientQuotas (48): the quotas of users, client ids and IP addresses (KIP-546), as stored in the
// metadata log.
void handle_describe_client_quotas(const dispatch::RequestContext& context, const MetadataCache& metadata,
                                   protocol::DescribeClientQuotasRequest&& request,
                                   dispatch::Reply<protocol::DescribeClientQuotasResponse> reply);

// DescribeConfigs (32): effective values with their sources and synonyms.
void handle_describe_configs(const dispatch::RequestContext& context, const ConfigService& service,
                             protocol::DescribeConfigsRequest&& request,
                             dispatch::Reply<protocol::DescribeConfigsResponse> reply);

// ListConfigResources (74): lists the resources that have, or can have, configuration (KIP-1142; version 0
// was ListClientMetricsResources).
void handle_list_config_resources(const dispatch::RequestContext& context, const MetadataCache& metadata,
                                  protocol::ListConfigResourcesRequest&& request,
                                  dispatch::Reply<protocol::ListConfigResourcesResponse> reply);

}  // namespace barnabas::broker
