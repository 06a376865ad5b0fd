#include "proxy/sni/client_hello.h"

#include <algorithm>
#include <utility>

#include "common/strings/letter_case.h"
#include "proxy/broker_names.h"
#include "proxy/relay/proxy_header.h"

namespace barnabas::proxy {
namespace {

constexpr std::uint8_t kHandshakeRecord = 22, kClientHello = 1;

// Takes `skipped` bytes, a length of `width` bytes, and the field with that length. If `rest` is too short,
// it becomes empty.
std::optional<ByteView> take_tls_field(ByteView& rest, std::size_t skipped, std::size_t width) {
  const ByteView all = std::exchange(rest, {});
  const std::size_t start = skipped + width;
  if (all.size() < start) return std::nullopt;
  std::size_t size = 0;
  for (const std::uint8_t byte : all.subspan(skipped, width)) size = size << 8 | byte;
  if (all.size() - start < size) return std::nullopt;
  rest = all.subspan(start + size);
  return all.subspan(start, size);
}

std::string name_in_hello(ByteView hello) {
  take_tls_field(hello, 34, 1);  // version, random and session id
  take_tls_field(hello, 0, 2);   // cipher suites
  take_tls_field(hello, 0, 1);   // compression methods
  for (ByteView extensions = take_tls_field(hello, 0, 2).value_or(ByteView()); extensions.size() >= 2;) {
    const bool is_server_name = load_be<std::uint16_t>(extensions.data()) == 0;
    ByteView names = take_tls_field(extensions, 2, 2).value_or(ByteView());
    if (!is_server_name) continue;
    const std::string_view name = as_text(take_tls_field(names, 3, 2).value_or(ByteView()));
    return is_host_name(name) ? lower_case(name) : "";
  }
  return {};
}

}  // namespace

std::optional<std::string> server_name_in(ByteView start) {
  ByteView rest = start.first(std::min(start.size(), kMaxHelloBytes));
  if (!rest.empty() && rest[0] != kHandshakeRecord) {
    const ProxyHeader header = parse_proxy_header(rest);
    if (header.status == ProxyHeader::Status::kInvalid) return "";
    rest = header.status == ProxyHeader::Status::kComplete ? rest.subspan(header.bytes) : ByteView();
  }
  Buffer handshake;  // may span several records
  while (!rest.empty()) {
    if (rest[0] != kHandshakeRecord) return "";
    const ByteView record = take_tls_field(rest, 3, 2).value_or(ByteView());
    handshake.insert(handshake.end(), record.begin(), record.end());
    ByteView message = handshake;
    if (const auto hello = take_tls_field(message, 1, 3))
      return handshake[0] == kClientHello ? name_in_hello(*hello) : "";
  }
  if (start.size() >= kMaxHelloBytes) return "";
  return std::nullopt;
}

}  // namespace barnabas::proxy
