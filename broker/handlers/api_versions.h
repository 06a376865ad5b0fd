// ApiVersions (18): the APIs of this broker and the features of the cluster (KIP-35, KIP-511, KIP-584).
#pragma once

#include "controller/image/metadata_image.h"
#include "dispatch/api_table.h"
#include "protocol/messages/api_versions_request.h"
#include "protocol/messages/api_versions_response.h"

namespace barnabas::broker {

// The response is built from `apis`, so it contains exactly the served APIs. `telemetry`: whether a client
// metrics subscription exists (KIP-714); without one, the telemetry APIs are not advertised.
void handle_api_versions(const dispatch::RequestContext& context, const dispatch::ApiTable& apis,
                         const controller::MetadataImage& image, bool telemetry,
                         protocol::ApiVersionsRequest&& request,
                         dispatch::Reply<protocol::ApiVersionsResponse> reply);

}  // namespace barnabas::broker
