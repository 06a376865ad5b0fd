#include "common/settings/properties.h"

#include <cstdint>
#include <optional>

#include "common/encoding/text_encoding.h"
#include "common/encoding/unicode_escape.h"

namespace barnabas {

namespace {

constexpr std::string_view kPropertyBlanks = " \t\f";

// Removes the first physical line from `text` and returns it without its line end.
std::string_view take_line(std::string_view& text) {
  const std::size_t end = text.find_first_of("\r\n");
  const std::string_view line = text.substr(0, end);
  if (end == std::string_view::npos) {
    text = {};
  } else {
    const bool both = text[end] == '\r' && end + 1 < text.size() && text[end + 1] == '\n';
    text.remove_prefix(end + (both ? 2 : 1));
  }
  return line;
}

std::string_view skip_blank(std::string_view text) {
  const std::size_t from = text.find_first_not_of(kPropertyBlanks);
  return from == std::string_view::npos ? std::string_view{} : text.substr(from);
}

// An odd number of backslashes at the end of a line continues it on the next line.
bool is_continued(std::string_view line) {
  std::size_t backslashes = 0;
  while (backslashes < line.size() && line[line.size() - 1 - backslashes] == '\\') ++backslashes;
  return backslashes % 2 == 1;
}

std::string unescape(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      if (text[i] != '\\') out += text[i];
      continue;
    }
    if (std::string_view rest = text.substr(i); const auto code = take_unicode_escape(rest)) {
      append_utf8(out, *code);
      i = text.size() - rest.size() - 1;
      continue;
    }
    switch (const char escaped = text[++i]) {
      case 't':
        out += '\t';
        break;
      case 'n':
        out += '\n';
        break;
      case 'r':
        out += '\r';
        break;
      case 'f':
        out += '\f';
        break;
      case 'u':
        out += "\\u";  // without its digits, as in C:\users
        break;
      default:
        out += escaped;
    }
  }
  return out;
}

// The end of the key in a logical line: the first separator that is not escaped.
std::size_t key_end(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\') {
      ++i;
    } else if (line[i] == '=' || line[i] == ':' || kPropertyBlanks.contains(line[i])) {
      return i;
    }
  }
  return line.size();
}

std::pair<std::string, std::string> split_line(std::string_view line) {
  const std::size_t end = key_end(line);
  std::string_view value = skip_blank(line.substr(end));
  if (!value.empty() && (value[0] == '=' || value[0] == ':')) value = skip_blank(value.substr(1));
  return {unescape(line.substr(0, end)), unescape(value)};
}

}  // namespace

Properties parse_properties(std::string_view text) {
  Properties properties;
  while (!text.empty()) {
    const std::string_view first = skip_blank(take_line(text));
    if (first.empty() || first[0] == '#' || first[0] == '!') continue;
    std::string line(first);
    while (is_continued(line)) {
      line.pop_back();
      if (text.empty()) break;
      line += skip_blank(take_line(text));
    }
    if (!line.empty()) properties.push_back(split_line(line));
  }
  return properties;
}

const std::string* find_property(const Properties& properties, std::string_view key) {
  for (auto at = properties.rbegin(); at != properties.rend(); ++at) {
    if (at->first == key) return &at->second;
  }
  return nullptr;
}

}  // namespace barnabas
