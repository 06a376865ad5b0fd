#include "serde/json_schema/parts.h"

#include <algorithm>

namespace barnabas::serde::json_schema {
namespace {

using Kind = Part::Kind;

// The type of a schema that names none.
std::string_view implied_type(const Value& node) {
  const auto has = [&node](std::initializer_list<std::string_view> keywords) {
    return std::ranges::any_of(keywords, [&](std::string_view one) { return member(node, one) != nullptr; });
  };
  if (has({"properties", "required", "additionalProperties", "patternProperties", "minProperties",
           "maxProperties", "dependencies", "dependentRequired", "dependentSchemas", "propertyNames",
           "unevaluatedProperties"}))
    return "object";
  if (has({"items", "prefixItems", "additionalItems", "minItems", "maxItems", "uniqueItems", "contains",
           "unevaluatedItems"}))
    return "array";
  if (has({"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"})) return "number";
  return has({"minLength", "maxLength", "pattern"}) ? "string" : "";
}

// Without the target of a $ref.
std::vector<Part> own_parts(const Value& node) {
  constexpr std::pair<std::string_view, Kind> kKinds[] = {{"allOf", Kind::kAllOf},
                                                          {"anyOf", Kind::kAnyOf},
                                                          {"oneOf", Kind::kOneOf},
                                                          {"not", Kind::kNot},
                                                          {"if", Kind::kCondition}};
  std::vector<Part> parts;
  for (const auto& [keyword, kind] : kKinds) {
    if (member(node, keyword) != nullptr) parts.push_back({kind, &node});
  }
  if (member(node, "enum") != nullptr || member(node, "const") != nullptr)
    parts.push_back({Kind::kValues, &node});
  const Value* type = member(node, "type");
  if (type != nullptr && type->is_array())
    parts.push_back({Kind::kTypes, &node});
  else if (type != nullptr)
    parts.push_back({Kind::kTyped, &node, type->get_ref<const std::string&>()});
  else if (const std::string_view implied = implied_type(node); !implied.empty())
    parts.push_back({Kind::kTyped, &node, implied});
  return parts;
}

}  // namespace

Part part_of(const Documents& documents, const Value* node) {
  for (std::size_t hops = 0; node != nullptr && hops < kMaxDepth; ++hops) {  // $ref may form a circle
    if (node->is_boolean()) return {node->get<bool>() ? Kind::kAnything : Kind::kNothing};
    const auto link = documents.links.find(node);
    const bool is_link = link != documents.links.end();
    const std::vector<Part> parts =
        is_link && !link->second.has_siblings ? std::vector<Part>() : own_parts(*node);
    if (parts.size() + is_link > 1) return {Kind::kSeveral, node};
    if (!is_link) return parts.empty() ? Part() : parts[0];
    node = link->second.target;
  }
  return {};
}

std::vector<Part> branches_of(const Documents& documents, const Part& part) {
  std::vector<Part> branches;
  if (part.kind == Kind::kSeveral) {
    branches = own_parts(*part.node);
    if (const auto link = documents.links.find(part.node); link != documents.links.end())
      branches.push_back(part_of(documents, link->second.target));
  } else if (part.kind == Kind::kTypes) {
    for (const Value& type : *member(*part.node, "type"))
      branches.push_back({Kind::kTyped, part.node, type.get_ref<const std::string&>()});
  } else {
    for (const Value& branch : *member(*part.node, described(part)))
      branches.push_back(part_of(documents, &branch));
  }
  return branches;
}

std::string_view described(const Part& part) {
  constexpr std::string_view kNames[] = {"any value",
                                         "no value",
                                         "a combination of keywords",
                                         "allOf",
                                         "anyOf",
                                         "oneOf",
                                         "a list of types",
                                         "",
                                         "enum or const",
                                         "not",
                                         "if"};
  return part.kind == Kind::kTyped ? part.type : kNames[static_cast<std::size_t>(part.kind)];
}

}  // namespace barnabas::serde::json_schema
