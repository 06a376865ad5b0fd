#include "proxy/relay/login_gate.h"

#include "common/strings/text.h"
#include "protocol/api_list.h"
#include "protocol/error_code.h"
#include "protocol/messages/sasl_authenticate_request.h"
#include "protocol/messages/sasl_authenticate_response.h"
#include "protocol/messages/sasl_handshake_request.h"
#include "protocol/messages/sasl_handshake_response.h"
#include "proxy/message_frame.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;

ApiKey key_in(ByteView frame) {
  return static_cast<ApiKey>(load_be<std::int16_t>(frame.data() + kApiKeyAt));
}

bool is_of_login(ByteView frame) {
  const ApiKey key = key_in(frame);
  return key == ApiKey::kSaslHandshake || key == ApiKey::kSaslAuthenticate;
}

bool is_known(ByteView frame) {
  const protocol::ApiInfo* api = protocol::find_api(static_cast<std::int16_t>(key_in(frame)));
  return api != nullptr && api->knows(load_be<std::int16_t>(frame.data() + kApiVersionAt));
}

// As brokers answer a client that has logged in already, or need not.
template <class Request, class Response>
Buffer illegal_state(ByteView frame) {
  const auto version = load_be<std::int16_t>(frame.data() + kApiVersionAt);
  protocol::ResponseHeader header;
  header.correlation_id = load_be<std::int32_t>(frame.data() + kRequestCorrelationIdAt);
  Response response;
  response.error_code = protocol::wire(protocol::ErrorCode::kIllegalSaslState);
  return encode_frame(header, response, version).value_or(Buffer());
}

}  // namespace

std::optional<FrameAction> LoginGate::on_head(ByteView head, std::size_t size) {
  const bool has_header = size >= FrameSplitter::kHeadBytes;
  if (!client_->is_done() && !client_->is_refused()) {
    if (client_->uses_sasl()) {
      // The relay answers versions that do not exist yet; the client then tries an older one.
      const bool begins = has_header && !client_->has_begun();
      if (begins && key_in(head) == ApiKey::kApiVersions && !is_known(head)) return std::nullopt;
      if (size > client_->frame_bytes_max())
        return FrameAction{FrameAction::Kind::kFail, 0,
                           concat("a frame of ", size, " bytes before the login")};
      return FrameAction{FrameAction::Kind::kWhole};
    }
    client_->take(head.subspan(kFrameLengthBytes));
  }
  if (client_->is_refused()) return FrameAction{FrameAction::Kind::kSkip};
  if (!has_header) return std::nullopt;
  if (ends_sasl_ && is_of_login(head)) {
    if (!is_known(head)) return FrameAction{FrameAction::Kind::kFail, 0, "a login of an unknown version"};
    return FrameAction{FrameAction::Kind::kWhole};
  }
  // Refuses the client if its session has ended.
  if (client_->uses_sasl() && client_->take(head.subspan(kFrameLengthBytes)))
    return FrameAction{FrameAction::Kind::kSkip};
  return is_open() ? std::nullopt : std::optional(FrameAction{FrameAction::Kind::kPause});
}

LoginGate::Taken LoginGate::take(ByteView frame) {
  const bool was_done = client_->is_done();
  if (was_done && !(ends_sasl_ && is_of_login(frame))) return {.passes = true};
  if (client_->uses_sasl() && client_->take(frame.subspan(kFrameLengthBytes))) return {};
  if (!was_done) {
    asks_versions_ = true;
    return {.passes = true};
  }
  if (key_in(frame) == ApiKey::kSaslHandshake)
    return {.answer = illegal_state<protocol::SaslHandshakeRequest, protocol::SaslHandshakeResponse>(frame)};
  return {.answer =
              illegal_state<protocol::SaslAuthenticateRequest, protocol::SaslAuthenticateResponse>(frame)};
}

void LoginGate::log_in(std::unique_ptr<BrokerLogin> login, security::LoginBegun done) {
  broker_ = std::move(login);
  broker_->prepare(std::move(done));
}

void LoginGate::renew(security::LoginBegun done) {
  open_ = false;
  broker_->prepare(std::move(done));
}

Result<Buffer, std::string> LoginGate::take_response(ByteView frame) {
  auto request = broker_->next(frame);
  if (request && request->empty()) open();
  return request;
}

}  // namespace barnabas::proxy
