// Regular expressions in the syntax of java.util.regex, run by PCRE2. Where Kafka uses RE2, so does Barnabas.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/result.h"

struct pcre2_real_code_8;

namespace barnabas {

// Texts are UTF-8. A search ends with an error after a million steps at one place, 8 MiB of memory, or 1 s.
// Immutable; any thread. Copies share the compiled pattern.
class JavaRegex {
 public:
  // The error says what is invalid, or what PCRE2 lacks: Unicode blocks, and look-behind of varying length.
  static Result<JavaRegex, std::string> compile(std::string_view pattern);

  // Whether the whole text matches.
  Result<bool, std::string> matches(std::string_view text) const;
  // Whether a part of the text matches.
  Result<bool, std::string> occurs_in(std::string_view text) const;

  enum class Replace : std::uint8_t { kFirst, kAll };
  // As Java's replaceFirst and replaceAll: `replacement` has $1 and ${name}, and a backslash quotes the next
  // character. A group that the pattern lacks is an error.
  Result<std::string, std::string> replace(std::string_view text, std::string_view replacement,
                                           Replace which) const;
  int group_count() const;

 private:
  explicit JavaRegex(std::shared_ptr<const pcre2_real_code_8> code) : code_(std::move(code)) {}

  std::shared_ptr<const pcre2_real_code_8> code_;
};

// As Java's toLowerCase and toUpperCase for English, which also change letters beyond ASCII.
std::string unicode_lower_case(std::string_view text);
std::string unicode_upper_case(std::string_view text);

}  // namespace barnabas
