#include "services/admin/routes/record_question.h"

#include "common/encoding/base64.h"
#include "common/strings/text.h"
#include "services/admin/cluster/record_schemas.h"
#include "services/admin/cluster/records.h"
#include "services/admin/scan/condition.h"
#include "services/admin/scan/fields.h"
#include "services/admin/scan/scan.h"
#include "services/admin/scan/text_search.h"
#include "services/admin/time_text.h"

namespace barnabas::services {
namespace {

constexpr std::int64_t kLimitDefault = 100;
constexpr std::int64_t kMaxPageBytes = 1024 * 1024;  // as JSON, this can take six times as much
constexpr std::int64_t kScanBytesDefault = 16 << 20, kMaxScanBytes = 256 << 20;
constexpr std::size_t kMaxFilterBytes = 1024;
// For decoding and matching the records of one page of a search.
constexpr std::chrono::seconds kMatchingTime(3);

constexpr std::pair<std::string_view, Decoding> kDecodings[] = {
    {"auto", Decoding::kAuto}, {"schema", Decoding::kSchema},      {"plain", Decoding::kPlain},
    {"long", Decoding::kLong}, {"integer", Decoding::kInteger},    {"double", Decoding::kDouble},
    {"uuid", Decoding::kUuid}, {"msgpack", Decoding::kMessagePack}};

// Reads query parameters and remembers the first error.
class RecordParameters {
 public:
  explicit RecordParameters(const Request& request) : request_(request) {}

  std::optional<std::int64_t> integer(std::string_view name, std::int64_t min, std::int64_t max) {
    const auto text = request_.query_value(name);
    if (!text) return std::nullopt;
    const auto number = parse_number<std::int64_t>(*text);
    if (number && *number >= min && *number <= max) return number;
    fail(concat("'", name, "' must be an integer from ", min, " to ", max, "."));
    return std::nullopt;
  }
  std::optional<std::int64_t> time(std::string_view name) {
    const auto text = request_.query_value(name);
    if (!text) return std::nullopt;
    const auto ms = parse_time(*text);
    if (!ms) fail(concat("'", name, "' must be an ISO 8601 time or milliseconds since 1970."));
    return ms;
  }
  // Empty if it is missing.
  std::string text(std::string_view name) {
    std::string given = request_.query_value(name).value_or("");
    if (given.size() <= kMaxFilterBytes) return given;
    fail(concat("'", name, "' can have at most ", kMaxFilterBytes, " bytes."));
    return {};
  }
  ContentFormat format(std::string_view name, Decoding& decoding) {
    const bool needs_fields = !text(kFilterCondition.name).empty() || !text(kFieldList.name).empty();
    const std::string given = request_.query_value(name).value_or(needs_fields ? "auto" : "text");
    for (const auto& [known, its] : kDecodings) {
      if (given != known && given != concat(known, "_text")) continue;
      decoding = its;
      return given == known ? ContentFormat::kJson : ContentFormat::kText;
    }
    if (given == "json") return ContentFormat::kJson;
    if (given == "base64") return ContentFormat::kBase64;
    if (given != "text")
      fail(concat(
          "'", name,
          "' must be text, json or base64; or auto, schema, plain, long, integer, double, uuid or msgpack, "
          "with or without _text."));
    return ContentFormat::kText;
  }
  void fail(std::string error) {
    if (error_.empty()) error_ = std::move(error);
  }
  const std::string& error() const { return error_; }

 private:
  const Request& request_;
  std::string error_;
};

// Empty if all records match.
std::function<bool(const Record&)> read_record_filter(const Request& request, RecordParameters& parameters,
                                                      bool shows_bytes, std::shared_ptr<std::string> error) {
  const auto note = [first = std::move(error)](const Record& record, const std::string& reason) {
    if (first->empty())
      *first = concat("Offset ", record.offset, " of partition ", record.partition, ": ", reason,
                      reason.ends_with('.') ? "" : ".");
  };
  scan::TextQuery query{.text = parameters.text(kFilterText.name), .shows_bytes = shows_bytes};
  query.ignore_case = parse_flag(request.query_value(kFilterIgnoresCase.name).value_or("")).value_or(false);
  if (const auto text = request.query_value(kFilterParts.name)) {
    auto parts = split(*text, ',');
    query.in_key = std::erase(parts, "key") > 0;
    query.in_value = std::erase(parts, "value") > 0;
    query.in_headers = std::erase(parts, "headers") > 0;
    if (!parts.empty() || trim(*text).empty())
      parameters.fail("'in' must be key, value or headers, separated by commas.");
  }
  std::function<bool(const Record&)> holds;
  if (const std::string text = parameters.text(kFilterCondition.name); !text.empty()) {
    auto condition = scan::parse_condition(text, note);
    if (condition) holds = std::move(*condition);
    if (!condition) parameters.fail(condition.error());
  }
  if (query.text.empty()) return holds;
  return [holds, note, query, search = scan::TextSearch(query)](const Record& record) {
    if (search.matches(record)) return !holds || holds(record);
    for (const auto& [is_searched, used] :
         {std::pair(query.in_key, &record.key_schema), std::pair(query.in_value, &record.value_schema)})
      if (is_searched && *used && !(*used)->error.empty() && (!holds || holds(record)))
        note(record, (*used)->error);
    return false;
  };
}

void read_search(const Request& request, RecordParameters& parameters, RecordQuestion& question) {
  RecordSearch& search = question.search;
  search.matches = read_record_filter(
      request, parameters, question.key == ContentFormat::kBase64 || question.value == ContentFormat::kBase64,
      question.filter_error);
  search.first_offset = parameters.integer(kFirstOffset.name, 0, INT64_MAX).value_or(0);
  search.time_ms = parameters.time("time");
  search.end_time_ms = parameters.time("end_time");
  if (search.end_time_ms && search.time_ms > search.end_time_ms)
    parameters.fail("The span of time ends before it begins.");
  search.scan_bytes = parameters.integer("scan_bytes", 1, kMaxScanBytes).value_or(kScanBytesDefault);
  const std::string order = request.query_value("order").value_or("partition");
  if (order == "newest")
    search.order = RecordSearch::Order::kNewest;
  else if (order == "oldest")
    search.order = RecordSearch::Order::kOldest;
  else if (order != "partition")
    parameters.fail("'order' must be partition, newest or oldest.");
  if (const auto cursor = request.query_value("cursor"); cursor && !scan::move_to_cursor(question, *cursor))
    parameters.fail("'cursor' must come from the response to a search.");
}

void read_fields(RecordParameters& parameters, RecordQuery& query) {
  const std::string text = parameters.text(kFieldList.name);
  if (text.empty()) return;
  auto paths = scan::parse_field_list(text);
  if (!paths) return parameters.fail(std::move(paths.error()));
  query.add_fields = std::bind_front(scan::add_fields, std::move(*paths));
}

// Adds `name` and `name`_format. Content that does not fit the requested format is shown as text, or
// otherwise in base64.
void add_content(Json& json, const std::string& name, const std::optional<Buffer>& bytes,
                 ContentFormat format) {
  std::string_view shown = "text";
  Json content;
  if (bytes) {
    const std::string_view text = as_text(*bytes);
    const bool is_text = format != ContentFormat::kBase64 && is_utf8(text);
    content = is_text ? std::string(text) : base64_encode(*bytes, Base64::kStandard);
    if (!is_text) shown = "base64";
    if (is_text && format == ContentFormat::kJson) {
      if (auto parsed = parse_json(text, DuplicateFields::kLastCounts)) {
        content = std::move(*parsed);
        shown = "json";
      }
    }
  }
  json[name] = std::move(content);
  json[name + "_format"] = bytes ? Json(shown) : Json();
}

Json used_schema_json(const UsedSchema& used) {
  Json json = Json::object();
  if (!used.guid.empty()) json["guid"] = used.guid;
  if (used.guid.empty() && used.id != 0) json["schema_id"] = used.id;
  if (!used.type.empty()) json["type"] = used.type;
  if (!used.message.empty()) json["message"] = used.message;
  if (used.is_guessed) json["is_guessed"] = true;
  if (!used.error.empty()) json["error"] = used.error;
  return json;
}

Json record_json(const RecordQuestion& question, const Record& record) {
  Json json{{"partition_id", record.partition},
            {"offset", record.offset},
            {"timestamp", format_time(record.timestamp_ms)},
            {"timestamp_type", record.log_append_time ? "LOG_APPEND_TIME" : "CREATE_TIME"}};
  if (record.is_aborted) json["is_aborted"] = true;
  add_content(json, "key",
              question.shows_stored_key ? stored_bytes(record.key, record.key_schema) : record.key,
              question.key);
  add_content(json, "value",
              question.shows_stored_value ? stored_bytes(record.value, record.value_schema) : record.value,
              question.value);
  if (record.key_schema && !question.shows_stored_key)
    json["key_schema"] = used_schema_json(*record.key_schema);
  if (record.value_schema && !question.shows_stored_value)
    json["value_schema"] = used_schema_json(*record.value_schema);
  json["headers"] = Json::array();
  for (const auto& [name, value] : record.headers) {
    Json header{{"name", name}};
    add_content(header, "value", value, ContentFormat::kText);
    json["headers"].push_back(std::move(header));
  }
  if (question.query.add_fields) json["fields"] = fields_json(record);
  return json;
}

}  // namespace

RecordQuestion read_record_question(const Request& request, std::int64_t limit_max) {
  RecordQuestion question;
  RecordParameters parameters(request);
  RecordQuery& query = question.query;
  query.topic = request.parameter("topic_name");
  if (const auto partition = parameters.integer("partition", 0, INT32_MAX))
    query.partition = static_cast<std::int32_t>(*partition);
  question.limit = parameters.integer("limit", 1, limit_max);
  query.limit = static_cast<std::int32_t>(std::min(question.limit.value_or(kLimitDefault), kMaxPageRecords));
  query.max_bytes = kMaxPageBytes;
  int starts = 0;
  if (request.query_value("offset")) {
    query.start = FromOffsets{{parameters.integer("offset", 0, INT64_MAX).value_or(0)}};
    ++starts;
  }
  if (const auto offsets = request.query_value("offsets")) {
    const auto from = parse_offsets(*offsets);
    if (!from) parameters.fail("'offsets' must be offsets separated by commas.");
    query.start = from.value_or(FromOffsets{});
    if (query.partition)
      parameters.fail("'offsets' applies to all partitions and cannot be combined with 'partition'.");
    ++starts;
  }
  if (const auto ms = parameters.time("time")) {
    query.start = FromTime{*ms};
    // A live tail can begin with the last records of a span of time.
    if (!request.query_value("tail") || !request.path.ends_with("/live")) ++starts;
  }
  if (request.query_value("tail")) {
    query.start = FromTail{parameters.integer("tail", 0, INT64_MAX).value_or(0)};
    ++starts;
  }
  if (starts > 1) parameters.fail("Only one of 'offset', 'offsets', 'time' and 'tail' may be given.");
  if (const auto offsets = request.query_value("end_offsets")) {
    const auto ends = parse_offsets(*offsets);
    if (!ends) parameters.fail("'end_offsets' must be offsets separated by commas.");
    query.end_offsets = ends.value_or(FromOffsets{}).offsets;
  }
  query.with_aborted = parse_flag(request.query_value(kWithAborted.name).value_or("")).value_or(false);
  question.allows_incomplete =
      parse_flag(request.query_value(kAllowIncomplete.name).value_or("")).value_or(false);
  question.key = parameters.format("key", query.key_decoding);
  question.value = parameters.format("value", query.value_decoding);
  read_search(request, parameters, question);
  read_fields(parameters, query);
  if (parse_flag(request.query_value(kDecodeForFilters.name).value_or("")).value_or(false) &&
      (question.search.matches || query.add_fields)) {
    question.shows_stored_key = query.key_decoding == Decoding::kNone;
    question.shows_stored_value = query.value_decoding == Decoding::kNone;
    if (question.shows_stored_key) query.key_decoding = Decoding::kAuto;
    if (question.shows_stored_value) query.value_decoding = Decoding::kAuto;
  }
  question.error = parameters.error();
  return question;
}

std::optional<FromOffsets> parse_offsets(std::string_view text) {
  FromOffsets from;
  for (const std::string& part : split(text, ',')) {
    from.offsets.push_back(parse_number<std::int64_t>(part).value_or(-1));
    if (from.offsets.back() < 0) return std::nullopt;
  }
  return from;
}

Outcome<RecordPage> read_decoded(Job& job, RecordQuery query) {
  cluster::RecordDecoder decoder(job.service, job.rights, query);
  const bool decodes = query.key_decoding != Decoding::kNone || query.value_decoding != Decoding::kNone;
  std::optional<Time> end;
  query.decode = [&](Record& record) {
    const Time now = std::chrono::steady_clock::now();
    if (!end) end = now + kMatchingTime;
    return (!decodes || decoder.decode(record)) && now < *end;
  };
  auto page = cluster::read_records(job.requester, query);
  if (!page) return page;
  page->lacks_registry = decoder.lacks_registry();
  return page;
}

Outcome<std::optional<std::string>> take_filter_error(const RecordQuestion& question,
                                                      const RecordPage& page) {
  std::string error = std::exchange(*question.filter_error, {});
  if (error.empty()) return std::nullopt;
  if (question.allows_incomplete) return error;
  return unexpected(
      ClusterError(page.lacks_registry ? ClusterError::Kind::kRetriable : ClusterError::Kind::kBadRequest,
                   concat("The filter cannot decode a record. ", error, kIncompleteHint)));
}

std::optional<Buffer> stored_bytes(std::optional<Buffer> shown, const std::optional<UsedSchema>& used) {
  if (used && used->error.empty()) return used->stored;
  return shown;
}

Json fields_json(const Record& record) {
  Json json = Json::object();
  for (const auto& [path, text] : record.fields) json[path] = text;
  return json;
}

Json records_json(const RecordQuestion& question, std::span<const Record> records) {
  Json data = Json::array();
  for (const Record& record : records) data.push_back(record_json(question, record));
  return data;
}

}  // namespace barnabas::services
