// UpdateFeatures (57): finalized feature levels (KIP-584).
#pragma once

#include "broker/handlers/admin_service.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/update_features_request.h"
#include "protocol/messages/update_features_response.h"

namespace barnabas::broker {

void handle_update_features(const dispatch::RequestContext& context, const AdminService& service,
                            protocol::UpdateFeaturesRequest&& request,
                            dispatch::Reply<protocol::UpdateFeaturesResponse> reply);

}  // namespace barnabas::broker
