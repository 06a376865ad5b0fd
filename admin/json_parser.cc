// parse_json and parse_json_stream, on nlohmann's parser.
#include <algorithm>
#include <map>
#include <spanstream>

#include "admin/json.h"
#include "common/text.h"

namespace barnabas::admin {
namespace {

constexpr std::size_t kDepthMax = 64;         // serializing JSON is recursive
constexpr std::size_t kShownFieldBytes = 80;  // of a field's name in a message

std::string place_of(std::string_view text, std::size_t at) {
  const std::string_view before = text.substr(0, at), line = before.substr(before.rfind('\n') + 1);
  const auto characters = std::ranges::count_if(line, [](char byte) { return (byte & 0xc0) != 0x80; });
  return concat("line ", std::ranges::count(before, '\n') + 1, ", column ", characters + 1);
}

// Builds a value from the parser's events. The library's own builder accepts duplicate fields and any depth,
// and its time is quadratic in the number of fields.
struct JsonBuilder final : Json::json_sax_t {
  struct Level {
    Json::array_t values;
    std::vector<std::pair<std::string, std::size_t>> names;  // of an object, with the offset after each name
  };
  JsonBuilder(std::string_view body, DuplicateFields allowed) : text(body), in(body), duplicates(allowed) {}

  const std::string_view text;
  std::ispanstream in;
  const DuplicateFields duplicates;
  std::size_t start = 0;  // of the value
  std::vector<Level> open;
  Json value;
  std::string error;

  std::size_t bytes_read() {
    return static_cast<std::size_t>(in.rdbuf()->pubseekoff(0, std::ios::cur, std::ios::in));
  }
  bool fail(std::size_t at, std::string_view why) {
    error = concat("The body is not valid JSON at ", place_of(text, at), ": ", why, ".");
    return false;
  }
  bool add(Json&& added) {
    (open.empty() ? value : open.back().values.emplace_back()) = std::move(added);
    return true;
  }
  bool null() override { return add(nullptr); }
  bool boolean(bool flag) override { return add(flag); }
  bool number_integer(std::int64_t number) override { return add(number); }
  bool number_unsigned(std::uint64_t number) override { return add(number); }
  bool number_float(double number, const std::string& written) override {
    return add(Json(number).dump() == written ? Json(number)
                                              : Json::binary({written.begin(), written.end()}));
  }
  bool string(std::string& content) override { return add(std::move(content)); }
  bool binary(Json::binary_t&) override { return false; }  // not in JSON text
  bool start_object(std::size_t size) override { return start_array(size); }
  bool start_array(std::size_t) override {
    open.emplace_back();
    return open.size() <= kDepthMax ||
           fail(bytes_read() - 1, concat("nested deeper than ", kDepthMax, " levels"));
  }
  bool end_array() override {
    Json array = std::move(open.back().values);
    open.pop_back();
    return add(std::move(array));
  }
  bool key(std::string& name) override {
    open.back().names.emplace_back(std::move(name), bytes_read());
    return true;
  }
  bool end_object() override {
    Level level = std::move(open.back());
    open.pop_back();
    Json::object_t object;
    object.reserve(level.names.size());  // reallocation would copy all nested values
    std::map<std::string_view, std::size_t> indexes;
    for (std::size_t at = 0; at < level.names.size(); ++at) {
      const auto& [name, name_end] = level.names[at];
      const auto [known, is_new] = indexes.try_emplace(name, object.size());
      if (is_new) object.emplace_back(name, nullptr);
      if (!is_new && duplicates == DuplicateFields::kRefused) {
        std::size_t quote = text.rfind('"', name_end - 2);
        while (text[quote - 1] == '\\') quote = text.rfind('"', quote - 1);
        error = concat("Duplicate field '", name.substr(0, kShownFieldBytes), "' at ", place_of(text, quote),
                       ".");
        return false;
      }
      object.data()[known->second].second = std::move(level.values[at]);
    }
    return add(std::move(object));
  }
  // `position` is the number of bytes from `start` to the last byte read.
  bool parse_error(std::size_t position, const std::string& token, const Json::exception& fault) override {
    // "[json.exception.parse_error.101] parse error at line 1, column 2: syntax error while parsing value -
    // invalid literal; last read: 'TOKEN'; expected ']'". The token may be as long as the text.
    constexpr std::string_view kLastRead = "; last read: '";
    std::string why = fault.what();
    why.erase(0, why.find("syntax error"));
    if (const std::size_t read = why.find(kLastRead); read != std::string::npos)
      why.erase(read, kLastRead.size() + token.size() + 1);
    constexpr int kNumberOverflow = 406;
    if (fault.id == kNumberOverflow) why = "number too large";
    if (why.empty())  // versions from 3.11.3 on have other words for an empty text
      why = "syntax error while parsing value - unexpected end of input; expected '[', '{', or a literal";
    const bool is_at_token =
        why.contains("unexpected string") || why.contains("unexpected number") || why.starts_with("number");
    return fail(std::min(start + position - (is_at_token ? token.size() : 1), utf8_prefix(text)), why);
  }
};

Result<std::vector<Json>, std::string> parse_values(std::string_view text, DuplicateFields duplicates,
                                                    bool is_stream) {
  JsonBuilder builder(text, duplicates);
  std::vector<Json> values;
  do {
    if (!values.empty() && !is_stream)
      return unexpected(concat("The body must be one JSON value, but another begins at ",
                               place_of(text, builder.start), "."));
    if (!Json::sax_parse(builder.in, &builder, Json::input_format_t::json, false))
      return unexpected(std::move(builder.error));
    std::size_t end = builder.bytes_read();
    // After a number the parser has read one character too many.
    if ((builder.value.is_number() || builder.value.is_binary()) &&
        !parse_number<int>(text.substr(end - 1, 1)))
      --end;
    values.push_back(std::move(builder.value));
    builder.start = text.find_first_not_of(" \t\r\n", end);
    builder.in.rdbuf()->pubseekpos(static_cast<std::streamoff>(builder.start), std::ios::in);
  } while (builder.start != std::string_view::npos);
  return values;
}

}  // namespace

Result<std::vector<Json>, std::string> parse_json_stream(std::string_view text) {
  return parse_values(text, DuplicateFields::kRefused, true);
}

Result<Json, std::string> parse_json(std::string_view text, DuplicateFields duplicates) {
  auto values = parse_values(text, duplicates, false);
  if (!values) return unexpected(std::move(values.error()));
  return std::move(values->front());
}

}  // namespace barnabas::admin
