#include "services/registry/content.h"

#include <algorithm>
#include <map>
#include <set>

#include "common/hashing/digest.h"
#include "serde/formats.h"
#include "serde/framing.h"

namespace barnabas::registry {
namespace {

constexpr std::size_t kMaxItems = 1000;  // of each list and object in metadata and rules
constexpr const char* kRuleLists[] = {"migrationRules", "domainRules", "encodingRules"};

bool is_object_or_null(const Value& value) {
  return value.is_null() || (value.is_object() && value.size() <= kMaxItems);
}

bool are_texts(const Value& list) {
  return list.is_null() ||
         (list.is_array() && list.size() <= kMaxItems && std::ranges::all_of(list, &Value::is_string));
}

bool are_scalars(const Value& object) {
  return is_object_or_null(object) && std::ranges::none_of(object, &Value::is_structured);
}

Value sorted_texts(const Value& list) {
  std::set<std::string> texts;
  for (const Value& text : list) texts.insert(text.get<std::string>());
  return texts;
}

// Numbers and booleans become texts.
Value sorted_scalars(const Value& object) {
  std::map<std::string, std::string> members;
  for (const auto& item : object.items()) {
    if (!item.value().is_null())
      members[item.key()] =
          item.value().is_string() ? item.value().get<std::string>() : json::print(item.value());
  }
  return members;
}

void set_unless_empty(Value& object, const char* name, Value value) {
  if (!value.empty()) object[name] = std::move(value);
}

Outcome<Value> read_rule(const Value& given, bool is_migration) {
  const std::string* name = json::text_member(given, "name");
  if (name == nullptr || name->empty()) return failure(Code::kInvalidRuleSet, "A rule has no name.");
  Value rule = Value::object();
  for (const char* key :
       {"name", "doc", "kind", "mode", "type", "tags", "params", "expr", "onSuccess", "onFailure"}) {
    const Value& value = member_or_null(given, key);
    const bool is_tags = std::string_view(key) == "tags", is_params = std::string_view(key) == "params";
    if (!(is_tags ? are_texts(value) : is_params ? are_scalars(value) : value.is_null() || value.is_string()))
      return failure(Code::kInvalidRuleSet, "The member '", key, "' of the rule '", *name,
                     "' has the wrong type.");
    if (std::string_view(key) == "kind") rule[key] = "TRANSFORM";
    if (std::string_view(key) == "mode") rule[key] = "WRITEREAD";
    set_unless_empty(rule, key, is_tags ? sorted_texts(value) : is_params ? sorted_scalars(value) : value);
  }
  rule["disabled"] = member_or_null(given, "disabled") == true;
  const std::string kind = rule.at("kind"), mode = rule.at("mode");
  if (kind != "TRANSFORM" && kind != "CONDITION")
    return failure(Code::kInvalidRuleSet, "The kind of the rule '", *name,
                   "' must be TRANSFORM or CONDITION.");
  const auto modes = split(is_migration ? "UPGRADE,DOWNGRADE,UPDOWN" : "WRITE,READ,WRITEREAD", ',');
  if (std::ranges::count(modes, mode) == 0)
    return failure(Code::kInvalidRuleSet, "The mode of the rule '", *name, "' must be ", modes[0], ", ",
                   modes[1], " or ", modes[2], ".");
  return rule;
}

// The keys and the strings, in their order.
void append_texts(std::string& out, const Value& value, bool with_keys) {
  if (value.is_string()) out += value.get_ref<const std::string&>();
  if (value == true) out += '\1';
  for (auto item = value.begin(); value.is_structured() && item != value.end(); ++item) {
    if (with_keys && value.is_object()) out += item.key();
    append_texts(out, *item, true);
  }
}

}  // namespace

const Value& member_or_null(const Value& object, std::string_view name) {
  static const Value kNull;
  const Value* value = json::member(object, name);
  return value != nullptr ? *value : kNull;
}

Outcome<Value> read_metadata(const Value& given) {
  if (given.is_null()) return Value();
  const Value &tags = member_or_null(given, "tags"), &properties = member_or_null(given, "properties");
  const Value& sensitive = member_or_null(given, "sensitive");
  if (!given.is_object() || !is_object_or_null(tags) || !std::ranges::all_of(tags, are_texts) ||
      !are_scalars(properties) || !are_texts(sensitive))
    return failure(Code::kInvalidSchema, "Metadata must be {tags: {PATH: [TAG]}, properties: {NAME: TEXT}, ",
                   "sensitive: [NAME]}, with up to ", kMaxItems, " items in each.");
  std::map<std::string, Value> sorted_tags;
  for (const auto& item : tags.items()) sorted_tags[item.key()] = sorted_texts(item.value());
  Value metadata = Value::object();
  set_unless_empty(metadata, "tags", sorted_tags);
  set_unless_empty(metadata, "properties", sorted_scalars(properties));
  set_unless_empty(metadata, "sensitive", sorted_texts(sensitive));
  return metadata;
}

Outcome<Value> read_rule_set(const Value& given) {
  if (given.is_null()) return Value();
  if (!given.is_object()) return failure(Code::kInvalidRuleSet, "A rule set must be an object.");
  Value rule_set = Value::object();
  for (const char* kind : kRuleLists) {
    const Value& rules = member_or_null(given, kind);
    if (!rules.is_null() && !(rules.is_array() && rules.size() <= kMaxItems))
      return failure(Code::kInvalidRuleSet, kind, " must be a list of up to ", kMaxItems, " rules.");
    std::set<std::string> names;
    for (const Value& one : rules) {
      auto rule = read_rule(one, kind == kRuleLists[0]);
      if (!rule) return rule;
      const auto name = rule->at("name").get<std::string>();
      if (!names.insert(name).second)
        return failure(Code::kInvalidRuleSet, "Two rules have the name '", name, "'.");
      rule_set[kind].push_back(std::move(*rule));
    }
  }
  if (const std::string* place = json::text_member(given, "enableAt")) rule_set["enableAt"] = *place;
  return rule_set;
}

Outcome<Content> read_content(const Value& object) {
  auto source = serde::read_source(object);
  if (!source) return failure(Code::kInvalidSchema, source.error());
  auto metadata = read_metadata(member_or_null(object, "metadata"));
  if (!metadata) return unexpected(std::move(metadata.error()));
  auto rule_set = read_rule_set(member_or_null(object, "ruleSet"));
  if (!rule_set) return unexpected(std::move(rule_set.error()));
  return Content{std::move(*source), std::move(*metadata), std::move(*rule_set)};
}

void write_content(const Content& content, Value& object) {
  object["schemaType"] = name_of(content.source.format);
  set_unless_empty(object, "references", json_of(content.source.references));
  if (!content.metadata.is_null()) object["metadata"] = content.metadata;
  if (!content.rule_set.is_null()) object["ruleSet"] = content.rule_set;
  object["schema"] = content.source.text;
}

Value merged_metadata(const Value& lower, const Value& upper) {
  if (lower.is_null() || upper.is_null()) return lower.is_null() ? upper : lower;
  Value all = lower;
  for (const Value& name : member_or_null(upper, "sensitive")) all["sensitive"].push_back(name);
  for (const auto& item : member_or_null(upper, "properties").items())
    all["properties"][item.key()] = item.value();
  for (const auto& item : member_or_null(upper, "tags").items()) {
    for (const Value& tag : item.value()) all["tags"][item.key()].push_back(tag);
  }
  return read_metadata(all).value_or(upper);
}

Value merged_rule_set(const Value& lower, const Value& upper) {
  if (lower.is_null() || upper.is_null()) return lower.is_null() ? upper : lower;
  Value all = upper;
  for (const char* kind : kRuleLists) {
    Value rules = Value::array();
    const Value& winners = member_or_null(upper, kind);
    for (const Value& rule : member_or_null(lower, kind)) {
      if (std::ranges::none_of(winners, [&](const Value& one) { return one.at("name") == rule.at("name"); }))
        rules.push_back(rule);
    }
    for (const Value& rule : winners) rules.push_back(rule);
    all[kind] = std::move(rules);
  }
  return read_rule_set(all).value_or(upper);
}

const std::string* property_of(const Value& metadata, std::string_view name) {
  return json::text_member(member_or_null(metadata, "properties"), name);
}

std::size_t bytes_in(const Content& content) {
  std::size_t bytes =
      content.source.text.size() + serde::bytes_in(content.metadata) + serde::bytes_in(content.rule_set);
  for (const serde::Reference& reference : content.source.references)
    bytes += sizeof(reference) + reference.name.size() + reference.subject.size();
  return bytes;
}

std::string guid_of(const Content& content) {
  std::string bytes = content.source.text;
  for (const serde::Reference& reference : content.source.references) {
    std::uint8_t version[4];
    store_be(version, reference.version);
    bytes += concat(reference.name, reference.subject, as_text(version));
  }
  if (!content.metadata.is_null()) bytes += '\1';
  append_texts(bytes, content.metadata, false);
  if (!content.rule_set.is_null()) bytes += '\1';
  for (const char* kind : kRuleLists) {
    for (const Value& rule : member_or_null(content.rule_set, kind)) append_texts(bytes, rule, false);
  }
  append_texts(bytes, member_or_null(content.rule_set, "enableAt"), false);
  return serde::guid_text(md5(as_bytes(bytes)));
}

}  // namespace barnabas::registry
