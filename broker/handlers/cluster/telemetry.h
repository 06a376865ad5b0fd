// GetTelemetrySubscriptions (71) and PushTelemetry (72): metrics that clients push to the broker (KIP-714).
#pragma once

#include "broker/telemetry/client_metrics.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/get_telemetry_subscriptions_request.h"
#include "protocol/messages/get_telemetry_subscriptions_response.h"
#include "protocol/messages/push_telemetry_request.h"
#include "protocol/messages/push_telemetry_response.h"

namespace barnabas::broker {

void handle_get_telemetry_subscriptions(const dispatch::RequestContext& context, ClientMetrics& metrics,
                                        protocol::GetTelemetrySubscriptionsRequest&& request,
                                        dispatch::Reply<protocol::GetTelemetrySubscriptionsResponse> reply);
void handle_push_telemetry(const dispatch::RequestContext& context, ClientMetrics& metrics,
                           protocol::PushTelemetryRequest&& request,
                           dispatch::Reply<protocol::PushTelemetryResponse> reply);

}  // namespace barnabas::broker
