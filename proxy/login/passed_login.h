// Learns who a client is from its login at the broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/bytes.h"

namespace barnabas::proxy {

// Reads the SASL frames that one connection relays. The name in a PLAIN or SCRAM login counts once the broker
// has accepted the login. Brokers do not let a renewal change the user, so only the first login is read.
// Frames include their length. Errors are reasons to close the connection. Belongs to the connection's
// thread.
class PassedLogin {
 public:
  static constexpr std::size_t kMaxFrameBytes = 1 << 20;

  // "User:alice"; empty until the broker has accepted a login with a name.
  const std::string& principal() const { return principal_; }
  // No further frame matters.
  bool has_ended() const { return state_ == State::kEnded; }
  // The client's next frame must wait, because the broker's answer decides whose request it is.
  bool awaits_answer() const { return awaits_answer_; }

  // Whether take_request() needs the whole of this frame. `is_token`: it has no header.
  bool wants(ByteView head, bool is_token) const;
  // Takes each request, also repeatedly, before it is relayed. `rule` needs the client's name; if it is
  // empty, the client may also log in without one.
  std::string take_request(ByteView frame, bool is_token, std::string_view rule);
  // The last request goes to the broker. Returns whether take_response() needs the answer.
  bool note_sent();
  std::string take_response(ByteView frame);

 private:
  enum class State : std::uint8_t { kBeforeHandshake, kFirstToken, kLastToken, kRefused, kEnded };

  std::string give_up(std::string_view rule, std::string_view login);

  State state_ = State::kBeforeHandshake;
  bool is_of_login_ = false;  // the last request
  bool awaits_answer_ = false;
  bool has_headers_ = true;   // false after SaslHandshake 0
  std::int16_t version_ = 0;  // of the last request
  std::string mechanism_;
  std::string user_;  // as the client claims
  std::string principal_;
};

}  // namespace barnabas::proxy
