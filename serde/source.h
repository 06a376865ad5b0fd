// A schema as a registry receives and serves it: a text, and references to versions of subjects.
#pragma once

#include <compare>

#include "common/encoding/json.h"
#include "common/function_ref.h"
#include "serde/schema.h"

namespace barnabas::serde {

inline constexpr std::int32_t kLatestVersion = -1;

struct Reference {
  std::string name;
  std::string subject;
  std::int32_t version = kLatestVersion;

  auto operator<=>(const Reference&) const = default;
};

struct Source {
  Format format = Format::kAvro;
  std::string text = {};
  std::vector<Reference> references = {};

  bool operator==(const Source&) const = default;
};

// Reads the members schema, schemaType and references. All may be missing or null. The error is a sentence.
Result<Source, std::string> read_source(const json::Value& object);
// [{name, subject, version}]
json::Value json_of(const std::vector<Reference>& references);

// The subject ":.name:orders" is in the context ".name"; one without that prefix is in ".".
std::string_view context_of(std::string_view subject);
// "orders"
std::string_view without_context(std::string_view subject);
// The full name of `subject`, which is in `context` unless it names its own.
std::string in_context(std::string_view context, std::string_view subject);

// Gets a reference whose subject has its full name. The error is a sentence.
using FindSource = FunctionRef<Result<Source, std::string>(const Reference&)>;
// Parses a schema of `context` with all that it refers to, also indirectly.
Result<SchemaPtr, std::string> parse_source(const Source& source, std::string_view context, FindSource find,
                                            Origin origin);

}  // namespace barnabas::serde
