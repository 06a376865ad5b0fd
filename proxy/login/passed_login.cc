#include "proxy/login/passed_login.h"

#include <utility>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "protocol/messages/sasl_authenticate_request.h"
#include "protocol/messages/sasl_authenticate_response.h"
#include "protocol/messages/sasl_handshake_request.h"
#include "protocol/messages/sasl_handshake_response.h"
#include "proxy/message_frame.h"
#include "security/sasl/scram.h"

namespace barnabas::proxy {
namespace {

// "[authorization id] NUL user NUL password". Empty if the client asks for another user's rights.
std::string user_of_plain(std::string_view token) {
  const std::size_t first = token.find('\0');
  if (first == std::string_view::npos) return {};
  const std::string_view user = token.substr(first + 1, token.find('\0', first + 1) - first - 1);
  return first == 0 || token.substr(0, first) == user ? std::string(user) : std::string();
}

// Empty for a delegation token, whose owner only the broker knows.
std::string user_of_scram(ByteView token) {
  if (lower_case(as_text(token)).contains(",tokenauth=true")) return {};
  const auto server = security::scram_server(
      security::ScramHash::kSha256, [](const std::string&) { return std::optional<security::ScramKeys>(); });
  return server->answer(token) ? server->user() : std::string();
}

}  // namespace

bool PassedLogin::wants(ByteView head, bool is_token) const {
  if (state_ == State::kRefused) return false;
  if (is_token || head.size() < kClientIdAt) return is_token && state_ != State::kBeforeHandshake;
  const auto key = static_cast<protocol::ApiKey>(load_be<std::int16_t>(head.data() + kApiKeyAt));
  if (state_ == State::kBeforeHandshake) return key == protocol::ApiKey::kSaslHandshake;
  return has_headers_ && key == protocol::ApiKey::kSaslAuthenticate;
}

std::string PassedLogin::take_request(ByteView frame, bool is_token, std::string_view rule) {
  is_of_login_ = wants(frame, is_token);
  if (!is_of_login_) return state_ == State::kBeforeHandshake ? "" : "a request before the end of the login";
  if (!is_token) version_ = load_be<std::int16_t>(frame.data() + kApiVersionAt);
  if (state_ == State::kBeforeHandshake) {
    if (!api_of<protocol::SaslHandshakeRequest>().knows(version_)) return give_up(rule, "of a newer version");
    const auto asked = decode_frame<protocol::RequestHeader, protocol::SaslHandshakeRequest>(frame, version_);
    if (!asked) return asked.error();
    mechanism_ = asked->message.mechanism;
    has_headers_ = version_ > 0;
    if (mechanism_ == "PLAIN" || mechanism_ == "SCRAM-SHA-256" || mechanism_ == "SCRAM-SHA-512") return {};
    return give_up(rule, "with another mechanism");
  }
  Buffer token(frame.begin() + kFrameLengthBytes, frame.end());
  if (!is_token) {
    if (!api_of<protocol::SaslAuthenticateRequest>().knows(version_))
      return give_up(rule, "of a newer version");
    auto asked = decode_frame<protocol::RequestHeader, protocol::SaslAuthenticateRequest>(frame, version_);
    if (!asked) return asked.error();
    token = std::move(asked->message.auth_bytes);
  }
  if (state_ == State::kLastToken) return {};
  user_ = mechanism_ == "PLAIN" ? user_of_plain(as_text(token)) : user_of_scram(token);
  return user_.empty() ? give_up(rule, "without the user's own name") : "";
}

std::string PassedLogin::give_up(std::string_view rule, std::string_view login) {
  is_of_login_ = false;
  if (!rule.empty())
    return concat("the rule '", rule, "' needs the client's name from PLAIN or SCRAM, but this is a login ",
                  login);
  state_ = State::kEnded;
  return {};
}

bool PassedLogin::note_sent() {
  awaits_answer_ = std::exchange(is_of_login_, false);
  return awaits_answer_;
}

std::string PassedLogin::take_response(ByteView frame) {
  if (!std::exchange(awaits_answer_, false)) return {};
  if (state_ == State::kBeforeHandshake) {
    const auto answer =
        decode_frame<protocol::ResponseHeader, protocol::SaslHandshakeResponse>(frame, version_);
    if (!answer) return answer.error();
    if (answer->message.error_code == 0) state_ = State::kFirstToken;
    return {};
  }
  // Without headers, a broker refuses a login by closing the connection.
  bool is_accepted = true;
  Buffer token(frame.begin() + kFrameLengthBytes, frame.end());
  if (has_headers_) {
    auto answer = decode_frame<protocol::ResponseHeader, protocol::SaslAuthenticateResponse>(frame, version_);
    if (!answer) return answer.error();
    is_accepted = answer->message.error_code == 0;
    token = std::move(answer->message.auth_bytes);
  }
  if (!is_accepted || (state_ == State::kLastToken && !as_text(token).starts_with("v="))) {
    state_ = State::kRefused;
  } else if (state_ == State::kFirstToken && mechanism_ != "PLAIN") {
    state_ = State::kLastToken;
  } else {
    state_ = State::kEnded;
    principal_ = concat("User:", user_);
  }
  return {};
}

}  // namespace barnabas::proxy
