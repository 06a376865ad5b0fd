#include "serde/tags.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "common/strings/letter_case.h"
#include "serde/java_json.h"
#include "serde/protobuf/files.h"

namespace barnabas::serde {
namespace {

// Walks an Avro schema or a JSON Schema.
class TagWalk {
 public:
  explicit TagWalk(TagVisitor visit) : visit_(visit) {}

  void avro_type(json::Value& type, std::string_view space) {
    if (type.is_array())
      for (json::Value& branch : type) avro_type(branch, space);
    const std::string* kind = json::text_member(type, "type");
    if (kind == nullptr) return;
    if (*kind == "array") return avro_type(child(type, "items"), space);
    if (*kind == "map") return avro_type(child(type, "values"), space);
    const std::string *given = json::text_member(type, "name"), *own = json::text_member(type, "namespace");
    if ((*kind != "record" && *kind != "error") || given == nullptr) return;
    const std::size_t dot = given->rfind('.');
    const std::string name = given->substr(dot + 1);
    const std::string inner = dot != std::string::npos ? given->substr(0, dot)
                              : own != nullptr         ? *own
                                                       : std::string(space);
    const std::string full = inner.empty() ? name : concat(inner, ".", name);
    see(type, false, {full, name});
    for (json::Value& field : child(type, "fields")) {
      const std::string* label = json::text_member(field, "name");
      if (label != nullptr) see(field, true, {concat(full, ".", *label), concat(name, ".", *label)});
      avro_type(child(field, "type"), inner);
    }
  }

  // `scope` is empty or ends with a dot. The tags of a property belong to the field, not to its object.
  void json_node(json::Value& node, const std::string& scope, bool is_property = false) {
    if (!node.is_object() || scope.size() > kMaxTagPathBytes) return;
    if (!is_property && (node.contains("properties") || child(node, "type") == "object"))
      see(node, false, {scope + "object"});
    for (const std::string_view keyword : {"properties", "definitions", "$defs"}) {
      json::Value& members = child(node, keyword);
      const bool are_fields = keyword == "properties";
      for (auto one = members.begin(); members.is_object() && one != members.end(); ++one) {
        const std::string path = concat(scope, "object.", are_fields ? "" : concat(keyword, "."), one.key());
        if (are_fields && one->is_object()) see(*one, true, {path});
        json_node(*one, path + ".", are_fields);
      }
    }
    json_node(child(node, "items"), scope + "array.");
    json_node(child(node, "not"), scope + "not.");
    for (const std::string_view keyword : {"if", "then", "else"})
      json_node(child(node, keyword), concat(scope, "conditional.", keyword, "."));
    for (const std::string_view keyword : {"allOf", "anyOf", "oneOf"}) {
      for (std::size_t at = 0; json::Value & branch : child(node, keyword))
        json_node(branch, concat(scope, lower_case(keyword), ".", at++, "."));
    }
  }

 private:
  json::Value& child(json::Value& node, std::string_view name) {
    const auto found = node.find(name);
    return found != node.end() ? *found : missing_;
  }

  void see(json::Value& node, bool is_field, std::initializer_list<std::string> paths) {
    constexpr const char* kTags = "confluent:tags";
    std::vector<std::string> tags;
    for (const json::Value& tag : child(node, kTags))
      if (tag.is_string()) tags.push_back(tag.get<std::string>());
    if (!visit_(is_field, paths, tags)) return;
    if (tags.empty())
      node.erase(kTags);
    else
      node[kTags] = tags;
  }

  TagVisitor visit_;
  json::Value missing_;
};

// Returns the text with the visitor's changes.
Result<std::string, std::string> visit_all_tags(Format format, std::string_view text, TagVisitor visit) {
  if (format == Format::kProtobuf) return protobuf::visit_tags(text, visit);
  auto root = json::parse(text, {.what = "The schema", .depth_max = kMaxDepth, .refuses_duplicates = false});
  if (!root) return unexpected(std::move(root.error()));
  if (format == Format::kAvro)
    TagWalk(visit).avro_type(*root, "");
  else
    TagWalk(visit).json_node(*root, "");
  std::string changed;
  append_json(changed, *root);
  return changed;
}

}  // namespace

Result<std::vector<Tagged>, std::string> tags_in(Format format, std::string_view text) {
  std::vector<Tagged> all;
  std::size_t bytes = 0;
  Result<void, std::string> fits;
  const auto keep = [&](bool is_field, std::initializer_list<std::string> paths,
                        std::vector<std::string>& tags) {
    // A response has three more copies of each path.
    if (!tags.empty() && (fits = check_memory(bytes += 4 * paths.begin()->size() + 200 * (3 + tags.size()))))
      all.push_back({is_field, *paths.begin(), tags});
    return false;
  };
  if (auto done = visit_all_tags(format, text, keep); !done) return unexpected(std::move(done.error()));
  if (!fits) return unexpected(std::move(fits.error()));
  return all;
}

Result<std::string, std::string> with_tags(Format format, std::string_view text,
                                           const std::vector<Tagged>& added,
                                           const std::vector<Tagged>& removed) {
  struct Change {
    std::vector<std::string> added;
    std::set<std::string> removed;
  };
  std::map<std::pair<bool, std::string>, Change> open;
  for (const Tagged& one : added)
    std::ranges::copy(one.tags, std::back_inserter(open[{one.is_field, one.path}].added));
  for (const Tagged& one : removed)
    open[{one.is_field, one.path}].removed.insert(one.tags.begin(), one.tags.end());
  const auto apply = [&](bool is_field, std::initializer_list<std::string> paths,
                         std::vector<std::string>& tags) {
    std::set<std::string> unwanted;
    const std::size_t open_before = open.size();
    for (const std::string& path : paths) {
      auto change = open.extract({is_field, path});
      if (!change) continue;
      std::ranges::move(change.mapped().added, std::back_inserter(tags));
      unwanted.merge(change.mapped().removed);
    }
    if (open.size() == open_before) return false;
    for (std::string& tag : std::exchange(tags, {}))
      if (unwanted.insert(tag).second) tags.push_back(std::move(tag));  // each tag once
    return true;
  };
  auto changed = visit_all_tags(format, text, apply);
  if (!changed || open.empty()) return changed;
  const auto& [is_field, path] = open.begin()->first;
  return unexpected(
      concat("The schema has no ", is_field ? "field" : "record", " with the path ", shown(path), "."));
}

}  // namespace barnabas::serde
