// The schemas that a schema applies to its own value. They decide what unevaluatedProperties and
// unevaluatedItems are left with.
#pragma once

#include "serde/json_schema/documents.h"

namespace barnabas::serde::json_schema {

// The schemas of an array's first items, and of the rest. Without unevaluatedItems.
struct Items {
  explicit Items(const Value& node) : tuple(member(node, "prefixItems")), rest(member(node, "items")) {
    if (rest != nullptr && rest->is_array()) tuple = std::exchange(rest, member(node, "additionalItems"));
  }
  std::size_t size() const { return tuple != nullptr ? tuple->size() : 0; }
  const Value* at(std::size_t index) const { return index < size() ? &(*tuple)[index] : rest; }

  const Value* tuple;
  const Value* rest;
};

// All that `node` may apply to some value, also through others and through references. Without `node`.
std::vector<const Value*> all_applied_by(const Documents& documents, const Value& node, Budget& budget);

}  // namespace barnabas::serde::json_schema
