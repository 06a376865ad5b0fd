// Ranges of IP addresses, as in "10.0.0.0/8".
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace barnabas {

// An IP address or a range of them. IPv4 addresses are kept as IPv6 addresses that contain them.
struct AddressRange {
  std::array<std::uint8_t, 16> bytes{};
  std::uint8_t bits = 128;  // that must be equal

  bool contains(const std::array<std::uint8_t, 16>& address) const;
  bool is_ipv4() const;
  bool operator==(const AddressRange&) const = default;
};

// Reads "10.0.0.7", "10.0.0.0/8" or the same with an IPv6 address; nullopt if `text` is neither.
std::optional<AddressRange> parse_address_range(std::string_view text);

}  // namespace barnabas
