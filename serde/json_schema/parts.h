// Divides a JSON Schema into parts with one meaning each, which can be compared.
#pragma once

#include "serde/json_schema/documents.h"

namespace barnabas::serde::json_schema {

// Some of the keywords of `node`.
struct Part {
  enum class Kind : std::uint8_t {
    kAnything,
    kNothing,
    kSeveral,  // the node has several parts, and all apply
    kAllOf,
    kAnyOf,
    kOneOf,
    kTypes,   // a list of types
    kTyped,   // one type, with its keywords
    kValues,  // enum or const
    kNot,
    kCondition,
  };
  Kind kind = Kind::kAnything;
  const Value* node = nullptr;
  std::string_view type = {};  // of kTyped

  bool needs_all() const { return kind == Kind::kSeveral || kind == Kind::kAllOf; }
  bool needs_one() const { return kind >= Kind::kAnyOf && kind <= Kind::kTypes; }
  auto operator<=>(const Part&) const = default;
};

// The whole schema, after following $ref. A null `node` allows anything.
Part part_of(const Documents& documents, const Value* node);
// The members of a part that needs all or one of them.
std::vector<Part> branches_of(const Documents& documents, const Part& part);
// "string", "oneOf"
std::string_view described(const Part& part);

}  // namespace barnabas::serde::json_schema
