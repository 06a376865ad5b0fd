#include "tools/rpk/record_format.h"

#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {

Format parse_format(std::string_view text, std::string_view fields) {
  Format format(1);
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at], next = at + 1 < text.size() ? text[at + 1] : ' ';
    const auto escape = std::string_view("ntr\\").find(next);
    if (letter != '\\' && letter != '%') {
      format.back().text += letter;
      continue;
    }
    ++at;
    if (letter == '\\' && escape != std::string_view::npos) {
      format.back().text += "\n\t\r\\"[escape];
    } else if (letter == '%' && std::string_view("%{}").contains(next)) {
      format.back().text += next;
    } else if (letter == '%' && fields.contains(next) && !text.substr(at + 1).starts_with('{')) {
      format.push_back({next, {}});
    } else if (letter == '%' && text.substr(at).starts_with("v{json}")) {  // one document in each line
      format.push_back({next, {}});
      at += std::string_view("{json}").size();
    } else {
      refuse(concat("the format ", text, " is not supported: its fields may be ", fields,
                    ", without modifiers"));
    }
  }
  return format;
}

std::string formatted(const Format& format, const Fields& fields) {
  std::string out;
  for (const auto& [field, text] : format) {
    if (field == 't') out += fields.topic;
    if (field == 'k') out += fields.key;
    if (field == 'v') out += fields.value;
    if (field == 'h') out += fields.headers;
    if (field == 'p') out += concat(fields.partition);
    if (field == 'o') out += concat(fields.offset);
    if (field == 'd') out += concat(fields.timestamp);
    out += text;
  }
  return out;
}

}  // namespace barnabas::tools::rpk
