#include "services/admin/scan/lines.h"

#include "common/encoding/base64.h"
#include "common/encoding/text_encoding.h"
#include "services/admin/scan/decoded_edits.h"
#include "services/admin/scan/formats.h"
#include "services/admin/time_text.h"

namespace barnabas::services::scan {
namespace {

// An import parses 64 levels, of which the line itself is one.
constexpr std::size_t kMaxDecodedLevels = 63;

// Control characters would take six bytes each as text.
void add_stored(Json& json, const std::string& name, const Buffer* bytes) {
  const bool is_text = bytes != nullptr && !is_binary(as_text(*bytes));
  json[name] = bytes == nullptr ? Json()
               : is_text        ? Json(as_text(*bytes))
                                : Json(base64_encode(*bytes, Base64::kStandard));
  json[name + "_format"] = bytes == nullptr ? Json() : Json(is_text ? "text" : "base64");
}

void add_part(Json& json, const std::string& name, const std::optional<Buffer>& bytes,
              const std::optional<UsedSchema>& used, ContentFormat format) {
  const bool is_decoded = used && used->error.empty();
  add_stored(json, name, is_decoded ? &used->stored : bytes ? &*bytes : nullptr);
  if (used && !is_decoded) json[name + "_decoding_error"] = used->error;
  if (!is_decoded) return;
  Json decoded = as_text(*bytes);
  if (format == ContentFormat::kJson)
    if (auto parsed =
            json::parse(as_text(*bytes), {.depth_max = kMaxDecodedLevels, .refuses_duplicates = false}))
      decoded = std::move(*parsed);
  std::string digest = decoded_digest(decoded);
  json[name + "_decoded"] = std::move(decoded);
  json[name + "_decoded_digest"] = std::move(digest);
}

std::optional<Buffer> bytes_in(JsonFields& fields, const std::string& name) {
  const Json* given = fields.any(name);
  // A null value would delete its key from a compacted topic.
  if (given == nullptr && fields.any(name + "_decoded") != nullptr)
    fields.fail(concat("'", name, "_decoded' is not imported, and '", name, "' is missing."));
  if (given == nullptr) return std::nullopt;
  const std::string format = fields.text(name + "_format").value_or(given->is_string() ? "text" : "json");
  if (format != "text" && format != "json" && format != "base64")
    fields.fail(concat("'", name, "_format' must be text, json or base64."));
  const std::string text = format == "json" ? to_text(*given) : fields.required_text(name);
  if (format != "base64") return Buffer(text.begin(), text.end());
  auto bytes = base64_decode(text, Base64::kStandard);
  if (!bytes) fields.fail(concat("'", name, "' is not base64."));
  return bytes;
}

// A field has our name or kcat's.
const char* given_name(JsonFields& fields, const char* own, const char* of_kcat) {
  if (fields.any(of_kcat) == nullptr) return own;
  if (fields.any(own) != nullptr)
    fields.fail(concat("Only one of '", own, "' and '", of_kcat, "' may be given."));
  return of_kcat;
}

// kcat lists names and values in turn.
void read_line_headers(JsonFields& fields, NewRecord& record) {
  const Json* headers = fields.array("headers");
  for (std::size_t at = 0; headers != nullptr && at < headers->size(); ++at) {
    const Json& item = (*headers)[at];
    Json pair;
    if (item.is_string() && at + 1 < headers->size()) pair = {{"name", item}, {"value", (*headers)[++at]}};
    JsonFields header(pair.is_null() ? item : pair);
    const std::optional<Buffer> name = bytes_in(header, "name");
    if (!name) header.fail("'name' is missing.");
    record.headers.emplace_back(as_text(name.value_or(Buffer())), bytes_in(header, "value"));
    if (!header.error().empty()) fields.fail(concat("headers: ", header.error()));
  }
}

void narrow_to_latin1(JsonFields& fields, NewRecord& record) {
  const auto narrow = [&fields]<class Bytes>(Bytes& bytes) {
    std::size_t size = 0;
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      int byte = bytes[at] & 0xff;
      if ((byte & 0xfe) == 0xc2 && at + 1 < bytes.size())
        byte = (byte & 3) << 6 | (bytes[++at] & 0x3f);
      else if (byte >= 0x80)
        return fields.fail("With 'is_latin1', no character may be above U+00FF.");
      bytes[size++] = static_cast<typename Bytes::value_type>(byte);
    }
    bytes.resize(size);
  };
  if (record.key) narrow(*record.key);
  if (record.value) narrow(*record.value);
  for (auto& [name, value] : record.headers) {
    narrow(name);
    if (value) narrow(*value);
  }
}

}  // namespace

std::string line_of(const RecordQuestion& question, const Record& record, const Json& more) {
  // The text cannot have every timestamp, such as one that counts microseconds by mistake.
  constexpr std::int64_t kYear10000Ms = 253'402'300'800'000;
  const bool has_date = record.timestamp_ms >= 0 && record.timestamp_ms < kYear10000Ms;
  Json json{{"partition_id", record.partition},
            {"offset", record.offset},
            {"timestamp", has_date ? format_time(record.timestamp_ms) : concat(record.timestamp_ms)},
            {"timestamp_type", record.log_append_time ? "LOG_APPEND_TIME" : "CREATE_TIME"}};
  if (record.is_aborted) json["is_aborted"] = true;
  add_part(json, "key", record.key, record.key_schema, question.key);
  add_part(json, "value", record.value, record.value_schema, question.value);
  json["headers"] = Json::array();
  for (const auto& [name, value] : record.headers) {
    Json header{{"name", is_utf8(name) ? name : base64_encode(as_bytes(name), Base64::kStandard)}};
    if (!is_utf8(name)) header["name_format"] = "base64";
    add_stored(header, "value", value ? &*value : nullptr);
    json["headers"].push_back(std::move(header));
  }
  if (question.query.add_fields) json["fields"] = fields_json(record);
  json.update(more, true);
  return to_text(json) + '\n';
}

std::string with_valid_kcat_lines(std::string_view text) {
  std::string valid;
  valid.reserve(text.size());
  while (!text.empty()) {
    const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    if (line.starts_with(R"({"topic":)") && !is_utf8(line)) {
      // The field would not cover a second record on the same line.
      const std::string marked = R"({"is_latin1":true,)" + latin1_to_utf8(line.substr(1));
      valid += json::is_valid(marked) ? std::string_view(marked) : line;
    } else {
      valid += line;
    }
  }
  return valid;
}

std::vector<std::int64_t> line_breaks_before_values(const std::string& body) {
  std::vector<std::int64_t> all;
  std::int64_t breaks = 0, depth = 0;  // of objects, and of arrays within them
  bool is_in_string = false, is_escaped = false, is_in_value = false, is_in_list = false;
  for (const char byte : text_of_file(std::string(body)).value_or("")) {
    if (byte == '\n') ++breaks;
    if (is_in_string) {
      is_in_string = is_escaped || byte != '"';
      is_escaped = !is_escaped && byte == '\\';
    } else if (depth == 0 && byte == (is_in_list ? ']' : '[')) {
      is_in_list = !is_in_list;
      is_in_value = false;
    } else if (depth == 0 && (byte == ',' || static_cast<unsigned char>(byte) <= ' ')) {
      is_in_value = false;
    } else {
      if (!std::exchange(is_in_value, true)) all.push_back(breaks);
      is_in_string = byte == '"';
      if (byte == '{' || byte == '[') ++depth;
      if ((byte == '}' || byte == ']') && --depth == 0) is_in_value = false;
    }
  }
  return all;
}

Result<NewRecord, std::string> record_of_line(const Json& line) {
  JsonFields fields(line);
  NewRecord record;
  if (const auto partition = fields.integer(given_name(fields, "partition_id", "partition"), 0, INT32_MAX))
    record.partition = static_cast<std::int32_t>(*partition);
  if (const auto time = fields.scalar(given_name(fields, "timestamp", "ts"))) {
    record.timestamp_ms = parse_time(*time);
    if (!record.timestamp_ms) fields.fail("'timestamp' must be an ISO 8601 time or milliseconds since 1970.");
  }
  // Only their types are checked here.
  (void)fields.boolean("is_aborted");
  (void)fields.integer(kPartitionsCount, 1, INT32_MAX);
  record.key = bytes_in(fields, "key");
  record.value = bytes_in(fields, given_name(fields, "value", "payload"));
  if (fields.any("payload") != nullptr && fields.any("value_format") != nullptr)
    fields.fail("'value_format' applies to 'value', and not to 'payload'.");
  read_line_headers(fields, record);
  if (fields.boolean("is_latin1").value_or(false)) narrow_to_latin1(fields, record);
  if (!fields.error().empty()) return unexpected(fields.error());
  return record;
}

}  // namespace barnabas::services::scan
