// String helpers.
#pragma once

#include <charconv>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace barnabas {

namespace detail {
inline void append_text(std::string& out, std::string_view text) {
  out += text;
}
inline void append_text(std::string& out, char letter) {
  out += letter;
}
// A template instead of a bool overload, since string literals convert to bool.
template <class T>
  requires std::is_same_v<T, bool>
void append_text(std::string& out, T value) {
  out += value ? "true" : "false";
}
template <class T>
  requires(std::is_arithmetic_v<T> && !std::is_same_v<T, bool>)
void append_text(std::string& out, T number) {
  char digits[32];
  const auto end = std::to_chars(digits, digits + sizeof digits, number).ptr;
  out.append(digits, end);
}
template <class T>
  requires requires(const T& value) { value.to_string(); }
void append_text(std::string& out, const T& value) {
  out += value.to_string();
}

// An argument of concat(), without its type. The program has thousands of combinations of types, and a
// function with inlined appends for each would take a tenth of the build.
class TextPart {
 public:
  template <class T>
  explicit TextPart(const T& value) : value_(&value), append_(&append_as<T>) {}
  explicit TextPart(const char* text) : value_(text), append_(&append_c_string) {}

  void append_to(std::string& out) const { append_(out, value_); }

 private:
  template <class T>
  static void append_as(std::string& out, const void* value) {
    append_text(out, *static_cast<const T*>(value));
  }
  static void append_c_string(std::string& out, const void* text);

  const void* value_;
  void (*append_)(std::string&, const void*);
};

std::string concat_parts(std::initializer_list<TextPart> parts);
}  // namespace detail

// Concatenates strings, characters, numbers, bools and objects with to_string().
template <class... Parts>
std::string concat(const Parts&... parts) {
  return detail::concat_parts({detail::TextPart(parts)...});
}

std::string_view trim(std::string_view text);
// The parts between separators, trimmed; "" gives none, "a,,b" gives "a", "", "b".
std::vector<std::string> split(std::string_view text, char separator);

// Parses the whole text as a decimal number; nullopt if it is not one.
template <class T>
std::optional<T> parse_number(std::string_view text) {
  T value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

}  // namespace barnabas
