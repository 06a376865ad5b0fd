#include "common/encoding/text_encoding.h"

#include <algorithm>
#include <cstddef>

namespace barnabas {

namespace {

using namespace std::string_view_literals;

constexpr std::string_view kMark = "\xEF\xBB\xBF";
constexpr std::string_view kMarkUtf16Little = "\xFF\xFE";
constexpr std::string_view kMarkUtf16Big = "\xFE\xFF";
constexpr std::string_view kMarkUtf32Little = "\xFF\xFE\0\0"sv;
constexpr std::string_view kMarkUtf32Big = "\0\0\xFE\xFF"sv;

enum class Order : std::uint8_t { kLittle, kBig };

std::uint32_t unit_at(std::string_view bytes, std::size_t at, Order order) {
  const auto first = static_cast<std::uint8_t>(bytes[at]);
  const auto second = static_cast<std::uint8_t>(bytes[at + 1]);
  return order == Order::kLittle ? first | second << 8 : first << 8 | second;
}

Result<std::string, std::string> from_utf16(std::string_view bytes, Order order) {
  if (bytes.size() % 2 != 0) return unexpected("is UTF-16 that ends within a character; save it as UTF-8");
  std::string text;
  text.reserve(bytes.size());
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    std::uint32_t code = unit_at(bytes, at, order);
    if (code >= 0xD800 && code < 0xE000) {
      const std::uint32_t low = at + 4 <= bytes.size() ? unit_at(bytes, at + 2, order) : 0;
      if (code >= 0xDC00 || low < 0xDC00 || low >= 0xE000) {
        return unexpected("is broken UTF-16, with half a surrogate pair; save it as UTF-8");
      }
      code = 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00);
      at += 2;
    }
    append_utf8(text, code);
  }
  return text;
}

// Configuration files are mostly ASCII, and in UTF-16 every second byte of ASCII text is zero.
Result<std::string, std::string> from_unmarked(std::string_view bytes) {
  std::size_t zeros[2] = {};
  for (std::size_t at = 0; at < bytes.size(); ++at) zeros[at % 2] += bytes[at] == '\0' ? 1 : 0;
  const std::size_t pairs = bytes.size() / 2;
  if (zeros[1] > pairs / 2 && zeros[0] < zeros[1] / 8 + 1) return from_utf16(bytes, Order::kLittle);
  if (zeros[0] > pairs / 2 && zeros[1] < zeros[0] / 8 + 1) return from_utf16(bytes, Order::kBig);
  return unexpected("contains zero bytes: not a text file, or an unknown encoding; save it as UTF-8");
}

// Concatenated files have a mark at the start of each part. Remove marks only at the start of a line.
std::string without_marks(std::string text) {
  std::size_t at = 0;
  while ((at = text.find(kMark, at)) != std::string::npos) {
    if (at == 0 || text[at - 1] == '\n' || text[at - 1] == '\r') {
      text.erase(at, kMark.size());
    } else {
      at += kMark.size();
    }
  }
  return text;
}

// The length of the first character if it is well-formed, otherwise 0 (Unicode 15, table 3-7).
std::size_t utf8_length(std::string_view text) {
  const auto byte = [text](std::size_t at) {
    return at < text.size() ? static_cast<std::uint8_t>(text[at]) : std::uint8_t{0};
  };
  const auto follows = [&](std::size_t at) { return (byte(at) & 0xC0) == 0x80; };
  const std::uint8_t first = byte(0);
  if (first < 0x80) return 1;
  if (first >= 0xC2 && first < 0xE0) return follows(1) ? 2 : 0;
  if (first >= 0xE0 && first < 0xF0) {
    if ((first == 0xE0 && byte(1) < 0xA0) || (first == 0xED && byte(1) >= 0xA0)) return 0;
    return follows(1) && follows(2) ? 3 : 0;
  }
  if (first >= 0xF0 && first < 0xF5) {
    if ((first == 0xF0 && byte(1) < 0x90) || (first == 0xF4 && byte(1) >= 0x90)) return 0;
    return follows(1) && follows(2) && follows(3) ? 4 : 0;
  }
  return 0;
}

}  // namespace

void append_utf8(std::string& out, std::uint32_t code_point) {
  const auto put = [&out](std::uint32_t byte) { out += static_cast<char>(byte); };
  if (code_point < 0x80) {
    put(code_point);
  } else if (code_point < 0x800) {
    put(0xC0 | code_point >> 6);
    put(0x80 | (code_point & 0x3F));
  } else if (code_point < 0x10000) {
    put(0xE0 | code_point >> 12);
    put(0x80 | (code_point >> 6 & 0x3F));
    put(0x80 | (code_point & 0x3F));
  } else {
    put(0xF0 | code_point >> 18);
    put(0x80 | (code_point >> 12 & 0x3F));
    put(0x80 | (code_point >> 6 & 0x3F));
    put(0x80 | (code_point & 0x3F));
  }
}

Result<std::string, std::string> text_of_file(std::string bytes) {
  const std::string_view view = bytes;
  if (view.starts_with(kMarkUtf32Little) || view.starts_with(kMarkUtf32Big)) {
    return unexpected("is UTF-32; save it as UTF-8");
  }
  Result<std::string, std::string> text;
  if (view.starts_with(kMarkUtf16Little)) {
    text = from_utf16(view.substr(kMarkUtf16Little.size()), Order::kLittle);
  } else if (view.starts_with(kMarkUtf16Big)) {
    text = from_utf16(view.substr(kMarkUtf16Big.size()), Order::kBig);
  } else if (view.contains('\0')) {
    text = from_unmarked(view);
  } else {
    text = std::move(bytes);
  }
  if (text) text = without_marks(std::move(*text));
  return text;
}

std::size_t utf8_prefix(std::string_view bytes) {
  std::size_t at = 0;
  while (at < bytes.size()) {
    const std::size_t length = utf8_length(bytes.substr(at));
    if (length == 0) break;
    at += length;
  }
  return at;
}

bool is_binary(std::string_view bytes) {
  const auto is_control = [](unsigned char byte) {
    return byte == 0x7f || (byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r');
  };
  return std::ranges::any_of(bytes, is_control) || !is_utf8(bytes);
}

std::string latin1_to_utf8(std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  for (const char byte : bytes) append_utf8(text, static_cast<std::uint8_t>(byte));
  return text;
}

}  // namespace barnabas
