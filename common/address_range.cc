#include "common/address_range.h"

#include <arpa/inet.h>

#include <algorithm>
#include <string>

#include "common/strings/text.h"

namespace barnabas {
namespace {

constexpr std::uint8_t kIpv4Prefix = 96;  // bits before an IPv4 address within an IPv6 address
constexpr AddressRange kAllIpv4{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, kIpv4Prefix};

}  // namespace

bool AddressRange::is_ipv4() const {
  return bits >= kIpv4Prefix && kAllIpv4.contains(bytes);
}

bool AddressRange::contains(const std::array<std::uint8_t, 16>& address) const {
  for (std::size_t bit = 0; bit < bits; bit += 8) {
    const unsigned left = std::min<unsigned>(8, static_cast<unsigned>(bits - bit));
    const auto mask = static_cast<std::uint8_t>(0xff00u >> left);
    if (((bytes[bit / 8] ^ address[bit / 8]) & mask) != 0) return false;
  }
  return true;
}

std::optional<AddressRange> parse_address_range(std::string_view text) {
  const auto slash = text.find('/');
  const std::string address(text.substr(0, slash));
  AddressRange range;
  std::uint8_t least_bits = 0;
  if (::inet_pton(AF_INET, address.c_str(), range.bytes.data() + 12) == 1) {
    range.bytes[10] = range.bytes[11] = 0xff;
    least_bits = kIpv4Prefix;
  } else if (::inet_pton(AF_INET6, address.c_str(), range.bytes.data()) != 1) {
    return std::nullopt;
  }
  if (slash == std::string_view::npos) return range;
  const auto bits = parse_number<std::uint8_t>(text.substr(slash + 1));
  if (!bits || *bits > 128 - least_bits) return std::nullopt;
  range.bits = static_cast<std::uint8_t>(least_bits + *bits);
  return range;
}

}  // namespace barnabas
