#include "serde/schema.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/encoding/text_encoding.h"
#include "common/resources/large_work.h"
#include "common/resources/memory_shares.h"
#include "serde/formats.h"

namespace barnabas::serde {

constexpr std::chrono::seconds kMaxSearchTime(2);  // of all patterns in one walk, after its first second

std::string_view name_of(Format format) {
  constexpr std::string_view kNames[] = {"AVRO", "PROTOBUF", "JSON"};
  return kNames[static_cast<std::size_t>(format)];
}

std::optional<Format> format_named(std::string_view name) {
  for (const Format format : {Format::kAvro, Format::kProtobuf, Format::kJson}) {
    if (name == name_of(format)) return format;
  }
  return std::nullopt;
}

std::size_t most_converted_bytes() {
  return shares::kOneConvertedRecord.size();
}

std::size_t most_schema_memory() {
  return 5 * most_converted_bytes();
}

std::size_t bytes_in(const json::Value& value) {
  if (value.is_string()) return 64 + value.get_ref<const std::string&>().size();
  if (value.is_binary()) return 80 + value.get_binary().size();
  if (!value.is_structured()) return 16;
  std::size_t bytes = 64;
  for (auto item = value.begin(); item != value.end(); ++item)
    bytes += bytes_in(*item) + (value.is_object() ? 32 + item.key().size() : 0);
  return bytes;
}

Result<void, std::string> check_memory(std::size_t bytes) {
  if (bytes > most_schema_memory() || !LargeWork::note(bytes))
    return unexpected(concat("The schema is too large: with its references, it needs more than ",
                             most_schema_memory() >> 20, " MiB of memory."));
  return {};
}

void Budget::spend(std::size_t steps) {
  is_spent_ |= steps > steps_left_ || !LargeWork::note(0);
  steps_left_ -= is_spent_ ? steps_left_ : steps;
}

// The clock of the processor is slow to read, so it is read once a second.
void Budget::spend_search(std::size_t steps) {
  spend(steps);
  const std::time_t now = std::time(nullptr);
  const std::time_t before = std::exchange(last_search_, now);
  if (before == 0 || before == now) return;
  if (!first_cpu_time_) first_cpu_time_ = thread_cpu_time();
  is_spent_ |= thread_cpu_time() - *first_cpu_time_ > kMaxSearchTime;
}

std::vector<std::string> Schema::problems_reading(const Schema& writer, Policy policy) const {
  if (writer.format() == format()) return compare(writer, policy);
  return {concat("The writer's format is ", name_of(writer.format()), ", the reader's is ", name_of(format()),
                 ".")};
}

Parsed parse_schema(Format format, std::string_view text, const std::vector<Referenced>& references,
                    Origin origin) {
  if (trim(text).empty()) return unexpected("The schema is empty.");
  if (text.size() > kMaxSchemaBytes)
    return unexpected(concat("The schema has more than ", kMaxSchemaBytes, " bytes."));
  std::size_t referenced_bytes = 0;
  for (const Referenced& one : references) referenced_bytes += one.text.size();
  if (references.size() > kMaxReferences || referenced_bytes > kMaxReferencedBytes)
    return unexpected(concat("A schema may refer to ", kMaxReferences, " others with ", kMaxReferencedBytes,
                             " bytes in all."));
  if (format == Format::kAvro) return parse_avro(text, references, origin);
  if (format == Format::kProtobuf) return parse_protobuf(text, references, origin);
  return parse_json_schema(text, references, origin);
}

std::string shown(std::string_view name) {
  const std::string_view start = name.substr(0, utf8_prefix(name.substr(0, 200)));
  return concat("'", start, start.size() < name.size() ? "...'" : "'");
}

void add_problems(Problems& to, const Problems& more) {
  for (const std::string& problem : more) {
    if (to.size() < kMaxProblems && std::ranges::count(to, problem) == 0) to.push_back(problem);
  }
}

Problems too_complex() {
  return {concat("The schemas are too complex to compare: the limits are ", kMaxDepth, " levels and ",
                 kMaxSteps, " steps.")};
}

}  // namespace barnabas::serde
