#include "common/settings/properties.h"

#include <cstdint>
#include <optional>

#include "common/encoding/text_encoding.h"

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

std::optional<std::uint32_t> parse_hex4(std::string_view text) {
  if (text.size() < 4) return std::nullopt;
  std::uint32_t value = 0;
  for (const char c : text.substr(0, 4)) {
    std::uint32_t digit = 0;
    if (c >= '0' && c <= '9') {
      digit = static_cast<std::uint32_t>(c - '0');
    } else if (c >= 'a' && c <= 'f') {
      digit = static_cast<std::uint32_t>(c - 'a' + 10);
    } else if (c >= 'A' && c <= 'F') {
      digit = static_cast<std::uint32_t>(c - 'A' + 10);
    } else {
      return std::nullopt;
    }
    value = value * 16 + digit;
  }
  return value;
}

// Reads the digits after "\u" and, after a high surrogate, the second escape. Returns the number of bytes
// read.
std::size_t append_unicode_escape(std::string& out, std::string_view text) {
  auto code = parse_hex4(text);
  if (!code) {
    out += "\\u";
    return 0;
  }
  std::size_t taken = 4;
  if (*code >= 0xD800 && *code < 0xDC00 && text.substr(4).starts_with("\\u")) {
    const auto low = parse_hex4(text.substr(6));
    if (low && *low >= 0xDC00 && *low < 0xE000) {
      code = 0x10000 + ((*code - 0xD800) << 10) + (*low - 0xDC00);
      taken = 10;
    }
  }
  append_utf8(out, *code);
  return taken;
}

std::string unescape(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      if (text[i] != '\\') out += text[i];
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
        i += append_unicode_escape(out, text.substr(i + 1));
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
