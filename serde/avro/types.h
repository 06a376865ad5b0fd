// The types of an Avro schema, and the operations on them. Only for the files of this folder.
#pragma once

#include <deque>
#include <nlohmann/json.hpp>

#include "common/strings/text_map.h"
#include "serde/formats.h"
#include "serde/plain_values.h"

namespace barnabas::serde::avro {

// The primitive types come first.
enum class Kind : std::uint8_t {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kRecord,
  kEnum,
  kFixed,
  kArray,
  kMap,
  kUnion
};
inline constexpr std::string_view kKindNames[] = {"null",   "boolean", "int",    "long",   "float",
                                                  "double", "bytes",   "string", "record", "enum",
                                                  "fixed",  "array",   "map",    "union"};

struct Name {
  std::string space = {};  // may be empty
  std::string simple = {};

  std::string full() const { return space.empty() ? simple : concat(space, ".", simple); }
  bool operator==(const Name&) const = default;
};

// The members that Avro does not define, such as logicalType. They point into Types::documents.
using Properties = std::vector<std::pair<std::string_view, const json::Value*>>;

// What a type means in Form::kPlain, by its logicalType or by the name that Kafka Connect has given it.
struct Meaning {
  enum class Kind : std::uint8_t {
    kNone,
    kTime,
    kDecimal,
    kBigDecimal,     // bytes that hold the unscaled number and the scale
    kScaledDecimal,  // Debezium's record of the scale and the unscaled number
    kUuid,
    kDuration
  };
  Kind kind = Kind::kNone;
  TimeUnit unit = {};
  std::int32_t scale = 0;
  std::int32_t precision = kMaxDecimalDigits;
};

struct Type;

struct Field {
  std::string name = {};
  const Type* type = nullptr;
  const std::string* doc = nullptr;
  const json::Value* default_value = nullptr;
  std::string order = {};  // empty: ascending
  std::vector<std::string> aliases = {};
  Properties properties = {};
};

struct Type {
  Kind kind = Kind::kNull;
  Name name = {};  // of records, enums and fixed types
  const std::string* doc = nullptr;
  bool is_error = false;       // a record that is declared as "error"
  bool is_referenced = false;  // defined by another schema
  std::vector<Field> fields = {};
  std::vector<std::string> symbols = {};
  const std::string* default_symbol = nullptr;
  std::size_t size = 0;                    // of a fixed type
  std::vector<const Type*> branches = {};  // of a union; for an array or a map, the type of its items
  TextMap<std::size_t> indexes = {};       // of the fields, symbols or branches, by name
  std::vector<Name> aliases = {};
  Properties properties = {};
  Meaning meaning = {};

  bool is_named() const { return kind >= Kind::kRecord && kind <= Kind::kFixed; }
  std::string_view kind_name() const { return kKindNames[static_cast<std::size_t>(kind)]; }
  // The name of this type as the branch of a union.
  std::string label() const { return is_named() ? name.full() : std::string(kind_name()); }
  // Of a union: its only branch besides null, which needs no wrapper in Form::kPlain. Otherwise null.
  const Type* only_branch() const;
};

// Owns all that the types point to.
struct Types {
  std::deque<json::Value> documents;
  std::deque<Type> all;
  TextMap<const Type*> named;
  const Type* root = nullptr;
  std::size_t bytes = 0;  // about the memory of all this
};

// Adds the types of a text, and makes its outermost type the root.
Result<void, std::string> add_types(Types& types, std::string_view text, Origin origin, bool is_reference);
// As Schema.toString() of Avro's Java library.
std::string print_type(const Type& type, Style style);
// By the rules of schema resolution.
Problems resolution_problems(const Type& reader, const Type& writer);
// Whether the field's default has the field's type.
bool default_fits(const Field& field, Budget& budget);
Result<Buffer, std::string> encode_value(const Type& type, const json::Value& value, Form form);
Result<std::string, std::string> decode_value(const Type& type, ByteView bytes, Form form);

// In meanings.cc. Errors are parts of sentences.
Meaning meaning_of(const Type& type);
// For bytes, a fixed type or a string with a meaning: the JSON text of its content, and the reverse.
Result<std::string, std::string> plain_text(const Type& type, std::string_view content);
Result<std::string, std::string> plain_content(const Type& type, std::string_view text);

}  // namespace barnabas::serde::avro
