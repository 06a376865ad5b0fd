// ApiVersions (18): the APIs of this broker and the features of the cluster (KIP-35, 511, 584, 1242).
#pragma once

#include <cstdint>

#include "controller/image/metadata_image.h"
#include "dispatch/api_table.h"
#include "protocol/messages/api_versions_request.h"
#include "protocol/messages/api_versions_response.h"

namespace barnabas::broker {

struct AnsweringNode {
  // If true, a request that names another cluster id or node id gets REBOOTSTRAP_REQUIRED.
  bool is_broker = false;
  std::int32_t id = -1;
  // Without a client metrics subscription (KIP-714), the telemetry APIs are not advertised.
  bool has_telemetry = false;
};

// The response is built from `apis`, so it contains exactly the served APIs.
void handle_api_versions(const dispatch::RequestContext& context, const dispatch::ApiTable& apis,
                         const controller::MetadataImage& image, const AnsweringNode& node,
                         protocol::ApiVersionsRequest&& request,
                         dispatch::Reply<protocol::ApiVersionsResponse> reply);

}  // namespace barnabas::broker
