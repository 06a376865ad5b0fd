#include "tools/framework/csv.h"

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::tools {
namespace {

// Kafka's writer (Jackson) does not look into longer texts, but quotes them.
constexpr std::size_t kMaxUnquoted = 24;

bool needs_quotes(std::string_view value) {
  return value.size() > kMaxUnquoted ||
         std::ranges::any_of(value, [](char letter) { return static_cast<unsigned char>(letter) <= ','; });
}

}  // namespace

std::string csv_line(const std::vector<std::string>& values) {
  std::string out;
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (i > 0) out += ',';
    if (!needs_quotes(values[i])) {
      out += values[i];
      continue;
    }
    out += '"';
    for (const char letter : values[i]) out.append(letter == '"' ? 2 : 1, letter);
    out += '"';
  }
  return out;
}

std::vector<std::string> parse_csv_line(std::string_view line) {
  std::vector<std::string> values(1);
  bool quoted = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char letter = line[i];
    if (letter == '"' && quoted && i + 1 < line.size() && line[i + 1] == '"') {
      values.back() += line[++i];
    } else if (letter == '"') {
      quoted = !quoted;
    } else if (letter == ',' && !quoted) {
      values.emplace_back();
    } else if (letter != '\r') {
      values.back() += letter;
    }
  }
  return values;
}

}  // namespace barnabas::tools
