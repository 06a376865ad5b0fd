// Asks a proxy server for a connection: SOCKS5 (RFC 1928, 1929) or HTTP CONNECT (RFC 9110, 7617).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "common/result.h"
#include "network/dialing.h"

namespace barnabas::network {

// The client's side of the handshake, without I/O. The proxy server resolves the name. Only for protocols in
// which the client sends first. Single-threaded.
class TunnelHandshake {
 public:
  static constexpr std::size_t kMaxAnswerBytes = 16 * 1024;

  // The user and the password of `tunnel` have up to 255 bytes each.
  TunnelHandshake(Tunnel tunnel, std::string host, std::uint16_t port)
      : tunnel_(std::move(tunnel)), host_(std::move(host)), port_(port) {}

  // Both return the bytes to send next, which may be none. Errors never contain the password.
  Result<std::string, std::string> begin() const;
  Result<std::string, std::string> take(std::string_view received);
  // The next bytes go to the server.
  bool is_complete() const { return step_ == Step::kComplete; }

 private:
  enum class Step : std::uint8_t { kFirst, kLogin, kConnect, kComplete };

  Result<std::string, std::string> take_http();
  Result<std::string, std::string> take_socks();
  Result<std::string, std::string> take_socks_reply();
  std::string socks_request();
  Result<std::string, std::string> complete(std::size_t answer_bytes);

  const Tunnel tunnel_;
  const std::string host_;
  const std::uint16_t port_;
  Step step_ = Step::kFirst;
  std::string answer_;  // to the last message, so far
};

}  // namespace barnabas::network
