// Fuzzes the three formats. The input has up to four parts, with a line "--" between them: a schema, a second
// schema that may refer to it as "a", a record as JSON, and a payload. Its first byte chooses the format.
// Each step must keep to its budget of memory, and a schema must not need much more than it reports.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "common/encoding/json.h"
#include "serde/framing.h"
#include "serde/fuzz/memory_budget.h"
#include "serde/protobuf_options.h"
#include "serde/schema.h"
#include "serde/tags.h"

namespace barnabas::serde {
namespace {

std::string_view take_part(std::string_view& input) {
  constexpr std::string_view kSeparator = "\n--\n";
  const std::string_view part = input.substr(0, input.find(kSeparator));
  input.remove_prefix(std::min(input.size(), part.size() + kSeparator.size()));
  return part;
}

// For the files that Protobuf schemas import without a reference.
constexpr std::size_t kFixedBytes = 3 << 20;

Result<SchemaPtr, std::string> parse_within_budget(Format format, std::string_view text,
                                                   const std::vector<Referenced>& references, Origin origin) {
  const MemoryBudget budget;
  auto schema = parse_schema(format, text, references, origin);
  budget.check("Parsing", kFixedBytes + 2 * (schema ? (*schema)->memory_bytes() : most_schema_memory()));
  return schema;
}

void rewrite(const Schema& schema) {
  const MemoryBudget budget;
  for (const Style style : {Style::kStored, Style::kNormalized, Style::kResolved, Style::kSerialized})
    schema.text(style);
  const std::string text = schema.text();
  if (schema.format() == Format::kProtobuf) with_options_of(text, "");
  if (const auto tags = tags_in(schema.format(), text)) (void)with_tags(schema.format(), text, *tags, {});
  budget.check("Printing", most_schema_memory());
}

void use(const Schema& schema, std::string_view record, ByteView payload) {
  rewrite(schema);
  const MemoryBudget budget;
  for (const Form form : {Form::kStandard, Form::kLenient, Form::kPlain}) {
    const auto encoded = schema.encode(record, form);
    if (encoded) (void)schema.decode(*encoded, form);
    const auto text = schema.decode(payload, form);
    if ((text && !json::is_valid(*text)) ||
        std::max(encoded ? encoded->size() : 0, text ? text->size() : 0) > most_converted_bytes())
      std::abort();
  }
  (void)schema.validate(payload);
  // A payload and a text exist at once, and each is copied as it grows.
  budget.check("A conversion", kFixedBytes + 5 * most_converted_bytes());
}

void try_schemas(Format format, std::string_view input) {
  const std::string_view first = take_part(input), second = take_part(input), record = take_part(input);
  (void)read_frame(as_bytes(input), as_bytes(record));
  const auto one = parse_within_budget(format, first, {}, Origin::kNew);
  auto other = parse_within_budget(format, second, {}, Origin::kStored);
  if (!other) other = parse_within_budget(format, second, {{"a", std::string(first)}}, Origin::kNew);
  if (one) use(**one, record, as_bytes(input));
  if (other) use(**other, record, as_bytes(input));
  if (!one || !other) return;
  const MemoryBudget budget;
  (*one)->problems_reading(**other);
  (*other)->problems_reading(**one, Policy::kLenient);
  budget.check("A comparison", most_schema_memory());
}

}  // namespace
}  // namespace barnabas::serde

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;
  if (size > 0) serde::try_schemas(static_cast<serde::Format>(data[0] % 3), as_text({data + 1, size - 1}));
  return 0;
}
