#include "tools/framework/server_regex.h"

#include <re2/re2.h>

namespace barnabas::tools {

std::optional<std::string> server_regex_error(const std::string& expression) {
  re2::RE2::Options options;
  options.set_log_errors(false);
  const re2::RE2 program(expression, options);
  switch (program.error_code()) {
    case re2::RE2::NoError:
      return std::nullopt;
    case re2::RE2::ErrorBadEscape:
      return "invalid escape sequence";
    case re2::RE2::ErrorBadCharClass:
    case re2::RE2::ErrorBadCharRange:
      return "invalid character class range";
    case re2::RE2::ErrorMissingBracket:
      return "missing closing ]";
    case re2::RE2::ErrorMissingParen:
    case re2::RE2::ErrorUnexpectedParen:
      return "missing closing )";
    case re2::RE2::ErrorTrailingBackslash:
      return "trailing backslash at end of expression";
    case re2::RE2::ErrorRepeatArgument:
      return "missing argument to repetition operator";
    case re2::RE2::ErrorRepeatSize:
      return "invalid repeat count";
    case re2::RE2::ErrorRepeatOp:
      return "invalid nested repetition operator";
    case re2::RE2::ErrorBadPerlOp:
      return "invalid or unsupported Perl syntax";
    case re2::RE2::ErrorBadNamedCapture:
      return "invalid named capture";
    default:
      return program.error();
  }
}

std::vector<std::string> matched_groups(const char* expression, const std::string& text) {
  const re2::RE2 program(expression, re2::RE2::Latin1);
  std::vector<re2::StringPiece> parts(static_cast<std::size_t>(program.NumberOfCapturingGroups() + 1));
  if (!program.Match(text, 0, text.size(), re2::RE2::ANCHOR_BOTH, parts.data(),
                     static_cast<int>(parts.size())))
    return {};
  return {parts.begin(), parts.end()};
}

}  // namespace barnabas::tools
