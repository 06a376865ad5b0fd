// The JSON lines of an export, which an import reads. Include only in .cc files.
#pragma once

#include "services/admin/routes/record_question.h"

namespace barnabas::services::scan {

// Within "fields", marks a line from an encrypted topic.
constexpr const char* kWasEncrypted = "@was_encrypted";

// How many partitions the topic of an export had.
constexpr const char* kPartitionsCount = "partitions_count";

// With the line break. Has the stored bytes, and beside them what was decoded and the members of `more`.
std::string line_of(const RecordQuestion& question, const Record& record, const Json& more = Json::object());

// `kcat -J` puts binary data into its strings unchanged. Turns each such line into valid JSON, with one
// character for each byte and the field is_latin1.
std::string with_valid_kcat_lines(std::string_view text);

// For each value of a valid body, or each item of an array: how many lines have ended before it begins.
std::vector<std::int64_t> line_breaks_before_values(const std::string& body);

// The record of a line, also of `kcat -J`, with a partition and a timestamp if it has them. The error is a
// sentence.
Result<NewRecord, std::string> record_of_line(const Json& line);

}  // namespace barnabas::services::scan
