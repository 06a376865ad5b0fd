#include "services/admin/scan/text_search.h"

#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <cstring>

#include "common/encoding/text_encoding.h"
#include "common/encoding/unicode_escape.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "services/admin/scan/formats.h"

namespace barnabas::services::scan {
namespace {

constexpr std::string_view kJsonPunctuation = "{}[],:\"";

// Of exactly `count` digits at the front.
std::optional<std::uint32_t> hex_number(std::string_view text, std::size_t count) {
  std::uint32_t number = 0;
  if (text.size() < count ||
      std::from_chars(text.data(), text.data() + count, number, 16).ptr != text.data() + count)
    return std::nullopt;
  return number;
}

// Empty unless the text is two or more bytes such as "00 ff".
std::string bytes_of_hex(std::string_view text) {
  std::string bytes;
  for (const std::string& pair : split(trim(text), ' ')) {
    const auto byte = pair.size() == 2 ? hex_number(pair, 2) : std::nullopt;
    if (!byte) return {};
    bytes += static_cast<char>(*byte);
  }
  return bytes.size() > 1 ? bytes : "";
}

// Appends the character of the escape at the front, and returns the escape's length.
std::size_t append_unescaped(std::string& out, std::string_view text) {
  constexpr std::string_view kNames = "\"\\/bfnrt", kLetters = "\"\\/\b\f\n\r\t";
  if (std::string_view rest = text; const auto code = take_unicode_escape(rest)) {
    append_utf8(out, *code);
    return text.size() - rest.size();
  }
  const std::size_t named = text.size() > 1 ? kNames.find(text[1]) : std::string_view::npos;
  out += named == std::string_view::npos ? '\\' : kLetters[named];
  return named == std::string_view::npos ? 1 : 2;
}

// A piece of JSON without its escapes and without the white space between its tokens. None if it cannot be
// such a piece.
std::optional<std::string> flat_json(std::string_view text, bool in_string) {
  constexpr std::string_view kOfLiterals = "0123456789+-.EINaefilnrstuy";  // with NaN and Infinity
  std::string out;
  out.reserve(text.size());
  bool follows_literal = false, follows_space = false;
  for (std::size_t at = 0; at < text.size();) {
    const char letter = text[at];
    if (in_string && letter == '\\') {
      at += append_unescaped(out, text.substr(at));
      continue;
    }
    ++at;
    if (!in_string) {
      const bool is_space = letter == ' ' || letter == '\n' || letter == '\t' || letter == '\r';
      const bool was_space = std::exchange(follows_space, is_space);
      if (is_space) continue;
      const bool is_literal = !kJsonPunctuation.contains(letter);
      if (is_literal && (!kOfLiterals.contains(letter) || (follows_literal && was_space)))
        return std::nullopt;
      follows_literal = is_literal;
    }
    if (letter == '"') in_string = !in_string;
    out += letter;
  }
  return out;
}

// The time of memmem is linear for all inputs; that of std::string::find is not.
bool has_bytes(std::string_view content, std::string_view wanted) {
  return content.size() >= wanted.size() &&
         (wanted.empty() ||
          ::memmem(content.data(), content.size(), wanted.data(), wanted.size()) != nullptr);
}

}  // namespace

TextSearch::TextSearch(TextQuery query) : query_(std::move(query)), bytes_(bytes_of_hex(query_.text)) {
  const std::string& text = query_.text;
  spans_tokens_ = text.find_first_of(kJsonPunctuation) != std::string::npos;
  std::vector<std::string> forms{text};
  for (const bool in_string : {true, false}) {
    const auto flat = in_string || spans_tokens_ ? flat_json(text, in_string) : std::nullopt;
    if (flat && std::ranges::count(forms, *flat) == 0) forms.push_back(*flat);
  }
  for (std::string& form : forms) needles_.push_back(needle(std::move(form)));
}

TextSearch::Needle TextSearch::needle(std::string text) const {
  if (!query_.ignore_case) return {std::move(text)};
  if (std::ranges::all_of(text, [](unsigned char byte) { return byte < 0x80; }) || !is_utf8(text))
    return {lower_case(text)};
  RE2::Options options(RE2::Quiet);
  options.set_literal(true);
  options.set_case_sensitive(false);
  auto folded = std::make_shared<const RE2>(text, options);
  return {lower_case(text), folded->ok() ? std::move(folded) : nullptr};
}

bool TextSearch::finds(const Needle& needle, std::string_view content) const {
  if (needle.folded) return RE2::PartialMatch({content.data(), content.size()}, *needle.folded);
  return query_.ignore_case ? has_bytes(lower_case(content), needle.text) : has_bytes(content, needle.text);
}

bool TextSearch::is_in(std::string_view content) const {
  if (finds(needles_.front(), content)) return true;
  if (!bytes_.empty() && has_bytes(content, bytes_) && (query_.shows_bytes || is_binary(content)))
    return true;
  if (!spans_tokens_ && needles_.size() == 1 && !content.contains('\\')) return false;
  const auto flat = flat_json(content, false);
  return flat && std::ranges::any_of(needles_, [&](const Needle& one) { return finds(one, *flat); });
}

bool TextSearch::matches(const Record& record) const {
  if (query_.text.empty()) return true;
  const auto in_bytes = [this](const std::optional<Buffer>& content) {
    return content && is_in(as_text(*content));
  };
  const auto in_stored = [this](const std::optional<UsedSchema>& used) {
    return used && !bytes_.empty() && has_bytes(as_text(used->stored), bytes_);
  };
  const auto in_header = [&](const RecordHeader& header) {
    return is_in(header.first) || in_bytes(header.second);
  };
  return (query_.in_key && (in_bytes(record.key) || in_stored(record.key_schema))) ||
         (query_.in_value && (in_bytes(record.value) || in_stored(record.value_schema))) ||
         (query_.in_headers && std::ranges::any_of(record.headers, in_header));
}

}  // namespace barnabas::services::scan
