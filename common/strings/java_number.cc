#include "common/strings/java_number.h"

#include <charconv>
#include <cmath>

#include "common/strings/text.h"

namespace barnabas {
namespace {

template <class Number>
std::string java_text(Number value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  const Number size = std::abs(value);
  const bool plain = size == 0 || (size >= Number(1e-3) && size < 1e7);
  char digits[400];
  const auto end = std::to_chars(digits, digits + sizeof digits, value,
                                 plain ? std::chars_format::fixed : std::chars_format::scientific)
                       .ptr;
  std::string text(digits, end);
  if (plain) return text.contains('.') ? text : text + ".0";
  const auto exponent = text.find('e');
  std::string mantissa = text.substr(0, exponent);
  if (!mantissa.contains('.')) mantissa += ".0";
  const std::string_view power =
      std::string_view(text).substr(exponent + (text[exponent + 1] == '+' ? 2 : 1));
  return concat(mantissa, "E", parse_number<int>(power).value_or(0));
}

}  // namespace

std::string java_double(double value) {
  return java_text(value);
}

std::string java_float(float value) {
  return java_text(value);
}

}  // namespace barnabas
