#include "proxy/login/broker_login.h"

#include <utility>

#include "common/strings/text.h"
#include "protocol/error_code.h"
#include "protocol/messages/sasl_authenticate_request.h"
#include "protocol/messages/sasl_authenticate_response.h"
#include "protocol/messages/sasl_handshake_request.h"
#include "protocol/messages/sasl_handshake_response.h"
#include "proxy/message_frame.h"

namespace barnabas::proxy {
namespace {

// Both are served since Kafka 2.2. The first version of SaslAuthenticate does not name the session's end.
constexpr std::int16_t kVersion = 1;
// As Kafka's clients, leaves time for the renewal.
constexpr std::int64_t kRenewalPercent = 85;

template <class Request>
Result<Buffer, std::string> request_of(const Request& message) {
  protocol::RequestHeader header;
  header.request_api_key = static_cast<std::int16_t>(Request::kApiKey);
  header.request_api_version = kVersion;
  header.client_id = "barnabas-proxy";
  return encode_frame(header, message, kVersion);
}

}  // namespace

Result<Buffer, std::string> BrokerLogin::begin(security::NewLogin exchange) {
  if (!exchange) return unexpected(std::move(exchange.error()));
  exchange_ = std::move(*exchange);
  has_mechanism_ = false;
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = security_->mechanism;
  return request_of(handshake);
}

Result<Buffer, std::string> BrokerLogin::next(ByteView response) {
  if (!has_mechanism_) {
    const auto answer =
        decode_frame<protocol::ResponseHeader, protocol::SaslHandshakeResponse>(response, kVersion);
    if (!answer) return unexpected(answer.error());
    std::string offered;
    for (const std::string& mechanism : answer->message.mechanisms)
      offered += concat(offered.empty() ? "" : ", ", mechanism);
    if (answer->message.error_code != 0)
      return unexpected(concat("the broker does not offer the SASL mechanism ", security_->mechanism,
                               ", but [", offered, "]"));
    has_mechanism_ = true;
    return send_token({});
  }
  const auto answer =
      decode_frame<protocol::ResponseHeader, protocol::SaslAuthenticateResponse>(response, kVersion);
  if (!answer) return unexpected(answer.error());
  const protocol::SaslAuthenticateResponse& message = answer->message;
  if (message.error_code != 0)
    return unexpected(message.error_message.value_or(
        std::string(protocol::error_name(protocol::error_from_wire(message.error_code)))));
  if (!exchange_->is_complete(message.auth_bytes)) return send_token(message.auth_bytes);
  exchange_.reset();
  renew_at_ns_ = message.session_lifetime_ms <= 0
                     ? 0
                     : clock_.monotonic_ns() + message.session_lifetime_ms * 10'000 * kRenewalPercent;
  return Buffer();
}

Result<Buffer, std::string> BrokerLogin::send_token(ByteView challenge) {
  auto answer = exchange_->answer(challenge);
  if (!answer) return unexpected(std::move(answer.error()));
  protocol::SaslAuthenticateRequest token;
  token.auth_bytes = std::move(*answer);
  return request_of(token);
}

}  // namespace barnabas::proxy
