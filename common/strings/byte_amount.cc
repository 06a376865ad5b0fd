#include "common/strings/byte_amount.h"

#include <utility>

#include "common/strings/text.h"

namespace barnabas {
namespace {

constexpr std::pair<std::string_view, int> kByteUnitBits[] = {{"GiB", 30}, {"MiB", 20}, {"KiB", 10}};

}  // namespace

std::optional<std::int64_t> parse_byte_amount(std::string_view text, std::int64_t most) {
  int shift = 0;
  for (const auto& [unit, bits] : kByteUnitBits) {
    if (shift != 0 || !text.ends_with(unit)) continue;
    text.remove_suffix(unit.size());
    shift = bits;
  }
  const std::int64_t number = parse_number<std::int64_t>(text).value_or(-1);
  if (number < 0 || number > most >> shift) return std::nullopt;
  return number << shift;
}

std::string byte_amount_text(std::int64_t bytes) {
  for (const auto& [unit, bits] : kByteUnitBits)
    if (bytes >> bits >= 10) return concat(bytes >> bits, " ", unit);
  return concat(bytes, " B");
}

}  // namespace barnabas
