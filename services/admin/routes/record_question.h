// The parameters and the JSON that the routes for records share. Include only in .cc files.
#pragma once

#include <memory>
#include <span>

#include "services/admin/job.h"

namespace barnabas::services {

inline constexpr std::int64_t kMaxPageRecords = 10'000;

inline constexpr QueryParameter kKeyFormat{"key", "string", "How keys are shown; as for 'value'."};
inline constexpr QueryParameter kValueFormat{
    "value", "string",
    "How values are shown: text, json or base64; or decoded: auto, schema, plain, long, integer, double, "
    "uuid or msgpack. With _text after one of these, the JSON is a string. By default text, but auto with "
    "'where' or 'fields'."};
inline constexpr QueryParameter kWithAborted{
    "aborted", "boolean", "Whether records of aborted transactions are included, with is_aborted."};
inline constexpr QueryParameter kFilterText{"text", "string",
                                            "Only records that contain this text; up to 1024 bytes."};
inline constexpr QueryParameter kFilterParts{
    "in", "string", "Where to look: key, value or headers, separated by commas; all by default."};
inline constexpr QueryParameter kFilterIgnoresCase{"ignore_case", "boolean",
                                                   "Whether letters match in either case."};
inline constexpr QueryParameter kFilterCondition{
    "where", "string",
    "Only records whose fields meet this condition, such as customer.id = 7; up to 1024 bytes."};
inline constexpr QueryParameter kFirstOffset{
    "first_offset", "integer", "Only records with this offset or a higher one, in each partition."};
inline constexpr QueryParameter kEndTime{"end_time", "string", "Only records with an earlier timestamp."};
inline constexpr QueryParameter kDecodeForFilters{"decode_for_filters", "boolean",
                                                  "Whether 'text', 'where' and 'fields' see what auto "
                                                  "decodes, although the format is text, json or base64."};
inline constexpr QueryParameter kAllowIncomplete{
    "allow_incomplete", "boolean",
    "Whether it is no error if the filter cannot decode a record, or an export or a copy lacks records or "
    "schemas."};
inline constexpr QueryParameter kFieldList{
    "fields", "string", "Up to 20 paths, separated by commas, whose values each record gets as 'fields'."};

enum class ContentFormat : std::uint8_t { kText, kJson, kBase64 };

struct RecordQuestion {
  RecordQuery query;  // without a search
  RecordSearch search;
  std::optional<std::int64_t> limit;  // as it was given
  ContentFormat key = ContentFormat::kText, value = ContentFormat::kText;
  bool shows_stored_key = false, shows_stored_value = false;  // although they are decoded
  std::string error;                                          // about the first invalid parameter
  bool allows_incomplete = false;
  // Set by the filter, and cleared by take_filter_error().
  std::shared_ptr<std::string> filter_error = std::make_shared<std::string>();
};

// Reads the parameters of all routes that read records; each route declares those that it accepts.
RecordQuestion read_record_question(const Request& request, std::int64_t limit_max = kMaxPageRecords);
// "3,17": an offset for each partition.
std::optional<FromOffsets> parse_offsets(std::string_view text);

// Blocks. Decodes keys and values as far as the query asks for that. The caller checks the right to the
// topic.
Outcome<RecordPage> read_decoded(Job& job, RecordQuery query);

// Why the filter could not look into a record since the last call. That is a failure, unless the question
// allows it.
Outcome<std::optional<std::string>> take_filter_error(const RecordQuestion& question, const RecordPage& page);

// Of a key or a value that may have been decoded.
std::optional<Buffer> stored_bytes(std::optional<Buffer> shown, const std::optional<UsedSchema>& used);

Json fields_json(const Record& record);
Json records_json(const RecordQuestion& question, std::span<const Record> records);

}  // namespace barnabas::services
