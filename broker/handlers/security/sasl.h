// SaslHandshake (17) and SaslAuthenticate (36) of clients that cannot log in: the listener has no SASL, or
// they are authenticated already. dispatch/login.h handles the others.
#pragma once

#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/sasl_authenticate_request.h"
#include "protocol/messages/sasl_authenticate_response.h"
#include "protocol/messages/sasl_handshake_request.h"
#include "protocol/messages/sasl_handshake_response.h"

namespace barnabas::broker {

void handle_sasl_handshake(const dispatch::RequestContext& context, protocol::SaslHandshakeRequest&& request,
                           dispatch::Reply<protocol::SaslHandshakeResponse> reply);
void handle_sasl_authenticate(const dispatch::RequestContext& context,
                              protocol::SaslAuthenticateRequest&& request,
                              dispatch::Reply<protocol::SaslAuthenticateResponse> reply);

}  // namespace barnabas::broker
