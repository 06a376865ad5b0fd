// A schema in one of the three formats of a schema registry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace barnabas::serde {

inline constexpr std::size_t kMaxSchemaBytes = std::size_t{2} << 20;  // of one text
inline constexpr std::size_t kMaxReferences = 500;                    // also the indirect ones
inline constexpr std::size_t kMaxReferencedBytes = std::size_t{16} << 20;
inline constexpr std::size_t kMaxDepth = 200;        // of JSON texts, Avro data and comparisons
inline constexpr std::size_t kMaxSteps = 1'000'000;  // of one comparison
inline constexpr std::size_t kMaxProblems = 20;      // that a comparison reports

enum class Format : std::uint8_t { kAvro, kProtobuf, kJson };

// "AVRO", "PROTOBUF", "JSON"
std::string_view name_of(Format format);
std::optional<Format> format_named(std::string_view name);

// The text of a referenced schema. The name is Avro's full name, Protobuf's import or the $ref of JSON
// Schema.
struct Referenced {
  std::string name;
  std::string text;
};

enum class Style : std::uint8_t {
  kStored,  // as Confluent's registry stores it
  kNormalized,
  kResolved,    // Avro with its references written out; other formats as kStored
  kSerialized,  // Protobuf as a FileDescriptorProto in base64; other formats as kStored
};

// kLenient lets the optional properties of a JSON Schema come and go.
enum class Policy : std::uint8_t { kStrict, kLenient };

// The JSON of a record.
enum class Form : std::uint8_t {
  kStandard,  // Avro's JSON encoding, Protobuf's JSON mapping, or the document itself
  // The same, but it reads what Java's deserializers read: it ignores bytes after an Avro value, and replaces
  // bytes of its strings that are not UTF-8.
  kLenient,
  // For people: decimals are numbers, dates and times are ISO 8601, and optional values have no wrapper.
  kPlain,
};

// Of a payload or a text that one conversion makes. Less in a container with little memory.
std::size_t most_converted_bytes();
// Of Schema::memory_bytes().
std::size_t most_schema_memory();

// Immutable; any thread. All errors are sentences.
class Schema {
 public:
  virtual ~Schema() = default;

  virtual Format format() const = 0;
  virtual std::string text(Style style = Style::kStored) const = 0;
  // The full name of the Avro type or of the first Protobuf message, or the title of a JSON Schema.
  virtual std::string name() const = 0;
  // The fields of the Avro record, of the outer Protobuf messages, or of the outermost JSON object.
  virtual std::vector<std::string> field_names() const = 0;

  // An estimate, with the references. It can be a hundred times the size of the text.
  virtual std::size_t memory_bytes() const = 0;

  // Why this schema cannot read the data of `writer`; empty if it can. Each sentence names the field.
  std::vector<std::string> problems_reading(const Schema& writer, Policy policy = Policy::kStrict) const;

  // The payload for a JSON text. A Protobuf payload begins with the path to its message, which `message`
  // names; empty: the first one.
  virtual Result<Buffer, std::string> encode(std::string_view text, Form form = Form::kStandard,
                                             std::string_view message = {}) const = 0;
  // The reverse, as compact JSON. A JSON document is not validated.
  virtual Result<std::string, std::string> decode(ByteView payload, Form form = Form::kStandard) const = 0;
  // Whether the payload fits the schema.
  virtual Result<void, std::string> validate(ByteView payload) const = 0;

 private:
  // `writer` has the same format.
  virtual std::vector<std::string> compare(const Schema& writer, Policy policy) const = 0;
};
using SchemaPtr = std::shared_ptr<const Schema>;

// Stored schemas may have what older registries accepted, such as Avro defaults of the wrong type.
enum class Origin : std::uint8_t { kNew, kStored };

// `references` has the indirect ones, too, each after those that it needs. Nothing is fetched.
Result<SchemaPtr, std::string> parse_schema(Format format, std::string_view text,
                                            const std::vector<Referenced>& references = {},
                                            Origin origin = Origin::kNew);

}  // namespace barnabas::serde
