// ListConfigResources (74): lists the resources that have, or can have, configuration (KIP-1142; version 0
// was ListClientMetricsResources).
#pragma once

#include "broker/metadata_cache.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/list_config_resources_request.h"
#include "protocol/messages/list_config_resources_response.h"

namespace barnabas::broker {

void handle_list_config_resources(const dispatch::RequestContext& context, const MetadataCache& metadata,
                                  protocol::ListConfigResourcesRequest&& request,
                                  dispatch::Reply<protocol::ListConfigResourcesResponse> reply);

}  // namespace barnabas::broker
