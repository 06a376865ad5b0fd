#include "proxy/relay/proxy_header.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "common/strings/text.h"

namespace barnabas::proxy {
namespace {

constexpr std::string_view kTextStart = "PROXY ";
constexpr std::size_t kMaxText = 107;
constexpr std::array<std::uint8_t, 12> kSignature{0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d,
                                                  0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a};
constexpr std::size_t kBinaryStart = 16;  // signature, command, family, length
constexpr std::uint8_t kLocal = 0x20;
constexpr std::uint8_t kProxied = 0x21;
constexpr std::uint8_t kTcp4 = 0x11;
constexpr std::uint8_t kTcp6 = 0x21;

const ProxyHeader kInvalid{.status = ProxyHeader::Status::kInvalid};

bool is_v6(const Address& address) {
  return address.host.contains(':');
}

// Whether `start` is the beginning of `whole`, as far as it has arrived.
bool begins(ByteView start, ByteView whole) {
  const std::size_t size = std::min(start.size(), whole.size());
  return std::ranges::equal(start.first(size), whole.first(size));
}

ProxyHeader parse_text(ByteView start) {
  const std::string_view text = as_text(start.first(std::min(start.size(), kMaxText)));
  const auto end = text.find("\r\n");
  if (end == std::string_view::npos) return text.size() < kMaxText ? ProxyHeader() : kInvalid;
  ProxyHeader header{.status = ProxyHeader::Status::kComplete, .bytes = end + 2};
  const std::vector<std::string> words = split(text.substr(0, end), ' ');
  if (words.size() >= 2 && words[1] == "UNKNOWN") return header;
  if (words.size() != 6 || (words[1] != "TCP4" && words[1] != "TCP6")) return kInvalid;
  const auto client_port = parse_number<std::uint16_t>(words[4]);
  const auto server_port = parse_number<std::uint16_t>(words[5]);
  std::array<std::uint8_t, 16> unused;
  const int family = words[1] == "TCP6" ? AF_INET6 : AF_INET;
  if (!client_port || !server_port || ::inet_pton(family, words[2].c_str(), unused.data()) != 1 ||
      ::inet_pton(family, words[3].c_str(), unused.data()) != 1)
    return kInvalid;
  header.ends = ConnectionEnds{{words[2], *client_port}, {words[3], *server_port}};
  return header;
}

ProxyHeader parse_binary(ByteView start) {
  if (start.size() < kBinaryStart) return {};
  const std::uint8_t command = start[12], family = start[13];
  const std::size_t length = load_be<std::uint16_t>(start.data() + 14);
  if ((command != kLocal && command != kProxied) || kBinaryStart + length > kMaxProxyHeader) return kInvalid;
  if (start.size() < kBinaryStart + length) return {};
  ProxyHeader header{.status = ProxyHeader::Status::kComplete, .bytes = kBinaryStart + length};
  if (command == kLocal || (family != kTcp4 && family != kTcp6)) return header;
  const std::size_t address_bytes = family == kTcp4 ? 4 : 16;
  if (length < 2 * address_bytes + 4) return kInvalid;
  const std::uint8_t* at = start.data() + kBinaryStart;
  const auto host = [&](const std::uint8_t* address) {
    char text[INET6_ADDRSTRLEN] = {};
    ::inet_ntop(family == kTcp4 ? AF_INET : AF_INET6, address, text, sizeof text);
    return std::string(text);
  };
  const std::uint8_t* ports = at + 2 * address_bytes;
  header.ends = ConnectionEnds{{host(at), load_be<std::uint16_t>(ports)},
                               {host(at + address_bytes), load_be<std::uint16_t>(ports + 2)}};
  return header;
}

}  // namespace

ProxyHeader parse_proxy_header(ByteView start) {
  if (start.empty()) return {};
  if (begins(start, as_bytes(kTextStart))) return parse_text(start);
  return begins(start, kSignature) ? parse_binary(start) : kInvalid;
}

Buffer make_proxy_header(ProxyHeaderVersion version, const ConnectionEnds& ends) {
  const bool v6 = is_v6(ends.client);
  if (version == ProxyHeaderVersion::kText) {
    const std::string text = concat(kTextStart, v6 ? "TCP6 " : "TCP4 ", ends.client.host, " ",
                                    ends.server.host, " ", ends.client.port, " ", ends.server.port, "\r\n");
    return {text.begin(), text.end()};
  }
  const std::size_t address_bytes = v6 ? 16 : 4;
  const std::size_t length = 2 * address_bytes + 4;
  Buffer header(kBinaryStart + length);
  std::ranges::copy(kSignature, header.begin());
  header[12] = kProxied;
  header[13] = v6 ? kTcp6 : kTcp4;
  store_be(header.data() + 14, static_cast<std::uint16_t>(length));
  std::uint8_t* at = header.data() + kBinaryStart;
  ::inet_pton(v6 ? AF_INET6 : AF_INET, ends.client.host.c_str(), at);
  ::inet_pton(v6 ? AF_INET6 : AF_INET, ends.server.host.c_str(), at + address_bytes);
  store_be(at + 2 * address_bytes, ends.client.port);
  store_be(at + 2 * address_bytes + 2, ends.server.port);
  return header;
}

std::string make_local_header(ProxyHeaderVersion version) {
  if (version == ProxyHeaderVersion::kNone) return {};
  if (version == ProxyHeaderVersion::kText) return concat(kTextStart, "UNKNOWN\r\n");
  std::string header(kBinaryStart, '\0');
  std::ranges::copy(kSignature, header.begin());
  header[12] = static_cast<char>(kLocal);
  return header;
}

}  // namespace barnabas::proxy
