#include "proxy/filters/name_pattern.h"

#include <re2/re2.h>

#include <string_view>

#include "common/strings/text.h"

namespace barnabas::proxy {
namespace {

constexpr std::string_view kOpen = "(?:";
constexpr std::string_view kClose = ")";

std::string without_anchors(const std::string& pattern) {
  std::string out;
  bool escaped = false, in_class = false;
  for (const char letter : pattern) {
    if (letter == '^' && !escaped && !in_class) continue;
    out += letter;
    if (!escaped && letter == '[') in_class = true;
    if (!escaped && letter == ']') in_class = false;
    escaped = !escaped && letter == '\\';
  }
  return out;
}

std::string start_of(const std::string& prefix) {
  return concat(RE2::QuoteMeta(prefix), kOpen);
}

}  // namespace

std::string add_prefix_to_pattern(const std::string& pattern, const std::string& prefix) {
  return concat(start_of(prefix), without_anchors(pattern), kClose);
}

bool is_complete_pattern(const std::string& pattern) {
  return RE2(without_anchors(pattern), RE2::Quiet).ok();
}

std::string remove_prefix_from_pattern(const std::string& pattern, const std::string& prefix) {
  const std::string start = start_of(prefix);
  if (!pattern.starts_with(start) || !pattern.ends_with(kClose)) return pattern;
  return pattern.substr(start.size(), pattern.size() - start.size() - kClose.size());
}

}  // namespace barnabas::proxy
