#include "common/encoding/unicode_escape.h"

#include <charconv>

namespace barnabas {
namespace {

constexpr std::size_t kEscapeBytes = 6;

std::optional<std::uint32_t> escaped_unit(std::string_view text) {
  std::uint32_t unit = 0;
  if (text.size() < kEscapeBytes || !text.starts_with("\\u")) return std::nullopt;
  const char* const end = text.data() + kEscapeBytes;
  return std::from_chars(text.data() + 2, end, unit, 16).ptr == end ? std::optional(unit) : std::nullopt;
}

}  // namespace

std::optional<std::uint32_t> take_unicode_escape(std::string_view& rest) {
  const auto first = escaped_unit(rest);
  if (!first) return std::nullopt;
  rest.remove_prefix(kEscapeBytes);
  const std::uint32_t second = escaped_unit(rest).value_or(0);
  if ((*first & 0xFC00) != 0xD800 || (second & 0xFC00) != 0xDC00) return first;
  rest.remove_prefix(kEscapeBytes);
  return 0x10000 + ((*first & 0x3FF) << 10) + (second & 0x3FF);
}

}  // namespace barnabas
