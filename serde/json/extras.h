// Checks the keywords that valijson does not get. Beside those of drafts after 7, these are $ref, which it
// follows without a limit; patterns, for which std::regex overflows the stack; uniqueItems, which takes it
// quadratic time; and multipleOf, which it rounds wrongly.
#pragma once

#include <unordered_set>
#include <valijson/adapters/nlohmann_json_adapter.hpp>
#include <valijson/validator.hpp>

#include "serde/json/documents.h"

namespace barnabas::serde::json_schema {

using Plain = nlohmann::json;
using PlainAdapter = valijson::adapters::NlohmannJsonAdapter;

// Those keywords of one schema.
struct Extras {
  const Value* node = nullptr;
  const Link* link = nullptr;
  const std::string* pattern = nullptr;
  std::optional<double> factor = {};  // multipleOf
  bool has_unique_items = false;
  bool allows_nothing = false;
  const Value* pattern_properties = nullptr;
  const Value* other_properties = nullptr;  // if there are patterns
  const Value* contains = nullptr;
  const Value* unevaluated_properties = nullptr;
  const Value* unevaluated_items = nullptr;
  std::size_t cost = 1;
};

// What validations share.
struct Tables {
  const Documents& documents;
  std::unordered_map<const Value*, valijson::Schema> schemas = {};  // those that Extras may call
  std::unordered_map<const Value*, std::unordered_set<std::string_view>> listed = {};  // by "properties"
};

// A constraint for valijson, which owns it. Both arguments outlive it.
valijson::constraints::Constraint* new_constraint(const Tables& tables, const Extras& extras);

// Whether the document fits the root schema; nothing if the steps are not enough. Without `errors`, it ends
// at the first one.
std::optional<bool> fits_root(const Tables& tables, const Plain& document, std::size_t steps,
                              valijson::ValidationResults* errors);

}  // namespace barnabas::serde::json_schema
