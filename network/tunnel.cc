#include "network/tunnel.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "common/encoding/base64.h"
#include "common/strings/text.h"

namespace barnabas::network {
namespace {

constexpr char kSocksVersion = 5, kSocksLoginVersion = 1;
constexpr char kWithoutLogin = 0, kWithPassword = 2;  // methods
constexpr char kIpv4 = 1, kHostName = 3, kIpv6 = 4;   // types of addresses
constexpr std::size_t kMaxNameBytes = 255;
// By the code in a reply, from 1 on.
constexpr std::array<std::string_view, 8> kSocksFailures{
    "general failure",       "not allowed by its rules",  "network unreachable",
    "host unreachable",      "connection refused",        "timed out",
    "command not supported", "address type not supported"};

std::string with_length(std::string_view text) {
  return concat(static_cast<char>(text.size()), text);
}

bool is_visible(char letter) {
  return letter > ' ' && letter <= '~';
}

}  // namespace

Result<std::string, std::string> TunnelHandshake::begin() const {
  // The name comes from a broker's response, and must not add lines to the request.
  if (host_.empty() || host_.size() > kMaxNameBytes || !std::ranges::all_of(host_, is_visible))
    return unexpected(std::string("the server's name is invalid"));
  if (tunnel_.kind == Tunnel::Kind::kSocks5) {
    return tunnel_.user.empty() ? std::string{kSocksVersion, 1, kWithoutLogin}
                                : std::string{kSocksVersion, 2, kWithoutLogin, kWithPassword};
  }
  const std::string target =
      host_.contains(':') ? concat("[", host_, "]:", port_) : concat(host_, ":", port_);
  std::string request = concat("CONNECT ", target, " HTTP/1.1\r\nHost: ", target, "\r\n");
  if (!tunnel_.user.empty()) {
    const std::string login = concat(tunnel_.user, ":", tunnel_.password);
    request +=
        concat("Proxy-Authorization: Basic ", base64_encode(as_bytes(login), Base64::kStandard), "\r\n");
  }
  return request + "\r\n";
}

Result<std::string, std::string> TunnelHandshake::take(std::string_view received) {
  answer_ += received;
  if (answer_.size() > kMaxAnswerBytes)
    return unexpected(concat("its answer has more than ", kMaxAnswerBytes, " bytes"));
  return tunnel_.kind == Tunnel::Kind::kSocks5 ? take_socks() : take_http();
}

Result<std::string, std::string> TunnelHandshake::take_http() {
  constexpr std::string_view kStart = "HTTP/1.", kEnd = "\r\n\r\n";
  constexpr std::size_t kStatusAt = 9;
  if (!kStart.starts_with(answer_.substr(0, kStart.size())))
    return unexpected(std::string("it is no HTTP proxy"));
  const auto end = answer_.find(kEnd);
  if (end == std::string::npos) return std::string();
  const int status = parse_number<int>(answer_.substr(kStatusAt, 3)).value_or(0);
  if (status / 100 == 2) return complete(end + kEnd.size());
  const bool wants_login = status == 401 || status == 407;
  return unexpected(
      concat("it answers with status ", status, wants_login ? "; check user and password" : ""));
}

Result<std::string, std::string> TunnelHandshake::take_socks() {
  if (answer_.size() < 2) return std::string();
  if (step_ == Step::kLogin) {
    if (answer_[1] != 0) return unexpected(std::string("it refuses the user or the password"));
    return socks_request();
  }
  if (answer_[0] != kSocksVersion) return unexpected(std::string("it is no SOCKS5 proxy"));
  if (step_ == Step::kConnect) return take_socks_reply();
  if (answer_[1] == kWithoutLogin) return socks_request();
  if (tunnel_.user.empty()) return unexpected(std::string("it needs a user and a password"));
  if (answer_[1] != kWithPassword) return unexpected(std::string("it offers no login with a password"));
  answer_.clear();
  step_ = Step::kLogin;
  return concat(kSocksLoginVersion, with_length(tunnel_.user), with_length(tunnel_.password));
}

std::string TunnelHandshake::socks_request() {
  answer_.clear();
  step_ = Step::kConnect;
  std::string request{kSocksVersion, 1, 0};  // CONNECT
  std::array<char, 16> ip{};
  if (::inet_pton(AF_INET, host_.c_str(), ip.data()) == 1) {
    request += concat(kIpv4, std::string_view(ip.data(), 4));
  } else if (::inet_pton(AF_INET6, host_.c_str(), ip.data()) == 1) {
    request += concat(kIpv6, std::string_view(ip.data(), ip.size()));
  } else {
    request += concat(kHostName, with_length(host_));
  }
  return concat(request, static_cast<char>(port_ >> 8), static_cast<char>(port_ & 0xff));
}

// Version, code, a reserved byte, then the type, address and port of the proxy server's own socket.
Result<std::string, std::string> TunnelHandshake::take_socks_reply() {
  if (const auto code = static_cast<std::uint8_t>(answer_[1]); code != 0) {
    return unexpected(code <= kSocksFailures.size() ? concat("it answers: ", kSocksFailures[code - 1U])
                                                    : concat("it answers with error ", int{code}));
  }
  constexpr std::size_t kAddressAt = 4;
  if (answer_.size() <= kAddressAt) return std::string();
  const char type = answer_[kAddressAt - 1];
  const std::size_t name_bytes = static_cast<std::uint8_t>(answer_[kAddressAt]);
  const std::size_t address_bytes = type == kIpv4 ? 4 : type == kIpv6 ? 16 : 1 + name_bytes;
  const std::size_t bytes = kAddressAt + address_bytes + sizeof port_;
  if (answer_.size() < bytes) return std::string();
  return complete(bytes);
}

Result<std::string, std::string> TunnelHandshake::complete(std::size_t answer_bytes) {
  if (answer_.size() > answer_bytes) return unexpected(std::string("the server sends before it is asked"));
  step_ = Step::kComplete;
  return std::string();
}

}  // namespace barnabas::network
